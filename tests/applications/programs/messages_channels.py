"""A process of Django Channels, with one consumer in a group. The third argument names the layer."""

import asyncio
import sys

from channels.layers import get_channel_layer
from django.conf import settings
from redis import RedisError

settings.configure(CHANNEL_LAYERS={"default": {"BACKEND": sys.argv[3], "CONFIG": {"hosts": ["redis://%s:%s" % (sys.argv[1], sys.argv[2])]}}})
layer = get_channel_layer()
heard = []


async def consume():
    """An error ends a consumer. Its browser connects again, and gets a new one."""
    while True:
        try:
            channel = await layer.new_channel()
            await layer.group_add("room", channel)
            while True:
                heard.append((await layer.receive(channel))["text"])
        except RedisError:
            await asyncio.sleep(0.1)


async def main():
    consumer = asyncio.create_task(consume())
    while line := await asyncio.to_thread(sys.stdin.readline):
        operation, *words = line.split()
        try:
            if operation == "send":
                await layer.group_send("room", {"type": "chat", "text": words[0]})
                print("ok", flush=True)
            else:
                print("ok", *heard, flush=True)
                heard.clear()
        except RedisError as error:
            print("error", error, flush=True)
    consumer.cancel()


asyncio.run(main())
