"""python-redis-lock, with a lock that never expires. After an error it tries again."""

import contextlib
import sys
import time

import redis
import redis_lock

lock = redis_lock.Lock(redis.StrictRedis(host=sys.argv[1], port=int(sys.argv[2])), "shared")


def persist(operation, done_already):
    """A try that ended with an error may have worked."""
    excused = ()
    while True:
        try:
            with contextlib.suppress(*excused):
                operation()
            return
        except redis.RedisError:
            excused = (done_already,)
            time.sleep(0.05)


for line in sys.stdin:
    if line.strip() == "lock":
        persist(lock.acquire, redis_lock.AlreadyAcquired)
        print("ok 1", flush=True)
    else:
        persist(lock.release, redis_lock.NotAcquired)
        print("ok", flush=True)
