"""requests-cache: a page is fetched once, also through a redirect, until it is removed from the cache."""

import http.server
import sys
import threading

import redis
import requests_cache

fetched = []


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fetched.append(self.path)
        self.send_response(301 if self.path == "/old" else 200)
        self.send_header("Location", "/new")
        self.end_headers()
        self.wfile.write(self.path.encode() * 1000)

    def log_message(self, *_):
        pass


site = http.server.HTTPServer(("127.0.0.1", 0), Site)
threading.Thread(target=site.serve_forever, daemon=True).start()
url = "http://127.0.0.1:%d" % site.server_port
session = requests_cache.CachedSession(backend="redis", connection=redis.Redis(sys.argv[1], int(sys.argv[2])))

for is_cached in (False, True):
    for path, page in (("/a", "/a"), ("/old", "/new")):
        response = session.get(url + path)
        assert (response.text, response.from_cache) == (page * 1000, is_cached)
assert fetched == ["/a", "/old", "/new"]
session.cache.delete(session.get(url + "/a").cache_key)
assert not session.get(url + "/a").from_cache and session.get(url + "/old").from_cache
session.cache.clear()
assert not session.get(url + "/old").from_cache
