"""Django's sessions, kept by django-redis: the visits of a browser are counted."""

import sys

import django
from django.conf import settings
from redis.sentinel import SentinelManagedSSLConnection

from sentinel_settings import FOR_SENTINELS, PASSWORD, SENTINELS, TLS, USER

CACHE = {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": "redis://%s:%s/0" % tuple(sys.argv[1:3])}
if SENTINELS:
    CACHE["LOCATION"] = "redis://mymaster/0"
    CACHE["OPTIONS"] = {
        "CLIENT_CLASS": "django_redis.client.SentinelClient", "SENTINELS": SENTINELS, "SENTINEL_KWARGS": FOR_SENTINELS,
        "PASSWORD": PASSWORD,
        "CONNECTION_POOL_KWARGS": {"connection_class": SentinelManagedSSLConnection, "username": USER, **TLS} if TLS else {}}

settings.configure(
    CACHES={"default": CACHE},
    DJANGO_REDIS_CONNECTION_FACTORY="django_redis.pool.%sConnectionFactory" % ("Sentinel" if SENTINELS else ""),
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
)
django.setup()

from django.contrib.sessions.backends.cache import SessionStore  # noqa: E402 - it needs the settings

first = SessionStore()
first["visits"] = 0
first.save()
for line in sys.stdin:
    try:
        session = SessionStore(first.session_key)
        visits = session.get("visits")
        if visits is None:  # Django hides errors when it loads a session
            print("error the session was not loaded", flush=True)
            continue
        session["visits"] = visits + 1
        session.save()
        print("ok", visits + 1, flush=True)
    except Exception as error:  # noqa: B902 - django-redis has several kinds
        print("error", error, flush=True)
