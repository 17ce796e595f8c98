"""What the test tells programs in Python about Sentinels, as redis-py takes it."""

import os

SENTINELS = [(host, int(port)) for host, port in (one.split(":") for one in os.environ.get("TEST_SENTINELS", "").split(",") if one)]
TLS = {"ssl_ca_certs": os.environ["TEST_CA"], "ssl_cert_reqs": "required"} if "TEST_CA" in os.environ else {}
USER, PASSWORD = os.environ.get("TEST_USER"), os.environ.get("TEST_PASSWORD")
FOR_SENTINELS = {"password": os.environ.get("TEST_SENTINEL_PASSWORD"), "ssl": bool(TLS), **TLS}
