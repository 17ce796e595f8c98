"""redis-py with the defaults of its cache. Each line names a key; the answer is its value."""

import sys

import redis
from redis.cache import CacheConfig

client = redis.Redis(sys.argv[1], int(sys.argv[2]), protocol=3, cache_config=CacheConfig())
for line in sys.stdin:
    try:
        print("ok", (client.get(line.strip()) or b"").decode(), flush=True)
    except redis.RedisError as error:
        print("error", error, flush=True)
