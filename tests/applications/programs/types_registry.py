"""Docker's registry, which caches what it knows of layers: their sizes, and which repository has them."""

import hashlib
import json
import sys
import urllib.parse
from pathlib import Path

import redis

from web_service import ask, running

host, port, directory = sys.argv[1:]
path, settings = directory + "/registry.sock", Path(directory, "registry.yml")
settings.write_text(json.dumps({
    "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}}, "http": {"net": "unix", "addr": path, "secret": "test"},
    "storage": {"filesystem": {"rootdirectory": directory + "/layers"}, "cache": {"blobdescriptor": "redis"}, "delete": {"enabled": True}},
    "redis": {"addr": "%s:%s" % (host, port)},
}))
layer = b"layer" * 1000
digest = "sha256:" + hashlib.sha256(layer).hexdigest()
cache = redis.Redis(host, int(port))

with running(["docker-registry", "serve", settings], path):
    upload = urllib.parse.urlsplit(ask(path, "POST", "/v2/shop/blobs/uploads/").headers["Location"])
    assert ask(path, "PUT", "%s?%s&digest=%s" % (upload.path, upload.query, digest), layer).status == 201
    assert ask(path, "GET", "/v2/shop/blobs/" + digest).data == layer
    assert ask(path, "HEAD", "/v2/other/blobs/" + digest).status == 404

    # The answer comes from the cache: it changes with it.
    assert cache.hset("blobs::" + digest, "size", 7) == 0
    assert ask(path, "HEAD", "/v2/shop/blobs/" + digest).headers["Content-Length"] == "7"

    assert ask(path, "DELETE", "/v2/shop/blobs/" + digest).status == 202
    assert ask(path, "HEAD", "/v2/shop/blobs/" + digest).status == 404
