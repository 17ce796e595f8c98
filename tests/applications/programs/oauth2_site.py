"""oauth2-proxy, with its sessions behind Sentinels. Users log in by its own form, so no provider is asked."""

import base64
import hashlib
import os
import sys
import tempfile

from sentinel_settings import FOR_SENTINELS, PASSWORD, SENTINELS, TLS, USER
from web_service import ask, running

with tempfile.TemporaryDirectory() as directory:
    path, users = os.path.join(directory, "socket"), os.path.join(directory, "users")
    with open(users, "wb") as file:
        file.write(b"ann:{SHA}%s\n" % base64.b64encode(hashlib.sha1(b"secret").digest()))
    settings = {
        "http-address": "unix://" + path, "upstream": "static://200", "htpasswd-file": users, "email-domain": "*",
        "provider": "github", "client-id": "none", "client-secret": "none", "cookie-secret": "0123456789abcdef",
        **dict.fromkeys(("login-url", "redeem-url", "validate-url"), "http://provider.invalid/"),
        **dict.fromkeys(("standard-logging", "auth-logging", "request-logging"), "false"),
        "session-store-type": "redis", "redis-use-sentinel": "true", "redis-sentinel-master-name": "mymaster",
        "redis-sentinel-connection-urls": ",".join("%s://%s:%d" % ("rediss" if TLS else "redis", *one) for one in SENTINELS),
        "redis-sentinel-password": FOR_SENTINELS["password"], "redis-username": USER, "redis-password": PASSWORD,
        "redis-ca-path": TLS.get("ssl_ca_certs")}
    cookies = []
    with running(["setpriv", "--pdeathsig", "KILL", sys.argv[1], *("--%s=%s" % one for one in settings.items() if one[1])], path):
        for line in sys.stdin:
            if line.startswith("sessions"):
                print("ok", sum(ask(path, "GET", "/oauth2/auth", headers={"Cookie": one}).status == 202 for one in cookies), flush=True)
                continue
            response = ask(path, "POST", "/oauth2/sign_in", "username=ann&password=secret",
                           {"Content-Type": "application/x-www-form-urlencoded"})
            if response.status == 302:
                cookies.append(response.getheader("Set-Cookie").split(";")[0])
            print("ok" if response.status == 302 else "error", response.status, flush=True)
