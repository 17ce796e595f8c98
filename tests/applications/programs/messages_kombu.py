"""A consumer and a producer of Kombu, at an exchange of the type fanout."""

import queue
import sys
import threading
import uuid

import kombu
from kombu.mixins import ConsumerMixin

exchange = kombu.Exchange("room", type="fanout")
url = "redis://%s:%s/0" % (sys.argv[1], sys.argv[2])
heard = queue.Queue()


class Listener(ConsumerMixin):
    connection = kombu.Connection(url)
    own = kombu.Queue(uuid.uuid4().hex, exchange, auto_delete=True)

    def get_consumers(self, consumer, _):
        return [consumer([self.own], callbacks=[lambda body, _: heard.put(body)], no_ack=True)]


threading.Thread(target=Listener().run, daemon=True).start()
producer = kombu.Connection(url).Producer(exchange=exchange)

for line in sys.stdin:
    operation, *words = line.split()
    if operation == "send":
        producer.publish(words[0], retry=True)
        print("ok", flush=True)
    else:
        print("ok", *(heard.get() for _ in range(heard.qsize())), flush=True)
