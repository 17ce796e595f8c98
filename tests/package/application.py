"""application.py URL SECONDS [CA-FILE HOST...]: counts through a gateway with redis-py, and ends at the first error, or at SIGTERM.

With hosts, it also logs in at each of them again and again, with a new handshake. It prints how many certificates each has shown.
An empty line says that it has begun.
"""
import signal
import sys
import time
import urllib.parse

import redis

url, seconds, hosts = sys.argv[1], float(sys.argv[2]), sys.argv[4:]
login, gateway = urllib.parse.urlparse(url), redis.Redis.from_url(url)
seen: dict[str, set[str]] = {host: set() for host in hosts}
count, end = int(gateway.get("a-telling-key") or 0), time.monotonic() + seconds
first = count + 1
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
while time.monotonic() < end and not signal.sigpending():
    replies = gateway.pipeline().incr("a-telling-key").set("text", "a-telling-value").get("text").execute()
    count += 1
    assert replies == [count, True, b"a-telling-value"], replies
    if count == first:
        print(flush=True)
    for host in hosts if count % 50 == 0 else ():
        node = redis.SSLConnection(host=host, port=7443, username=login.username, password=login.password, ssl_ca_certs=sys.argv[3],
                                   ssl_check_hostname=True)
        node.connect()
        seen[host].add(node._sock.getpeercert()["serialNumber"])
        node.disconnect()
    time.sleep(0.005)
print(count, *(len(serials) for serials in seen.values()))
