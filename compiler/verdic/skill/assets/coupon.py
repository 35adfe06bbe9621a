"""Hands out the last coupon. Two requests can both get it, unless FIX is `true`."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis

store = redis.Redis.from_url(os.environ["REDIS_URL"])


def claim() -> bool:
    if os.environ.get("FIX") == "true":
        return bool(store.setnx("claimed", 1))
    if store.exists("claimed"):
        return False
    store.set("claimed", 1)
    return True


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.send_response(200 if claim() else 409)
        self.send_header("Content-Length", "0")
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
