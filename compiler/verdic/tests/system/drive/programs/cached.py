"""Relies on caches: that of Redis for scripts, and its own for a value."""

import threading

from resp import Connection, RedisError
from web import VARIANT, Message, serve

SCRIPT = "return 'nil'"
HASH = "92fa749074d0aa2bbf4d43efb00a17a4fd238a61"


def run_script(_: Message) -> tuple[int, str]:
    redis = Connection()
    if VARIANT == "checks" and redis.call("SCRIPT", "EXISTS", HASH) == ["0"]:
        redis.call("SCRIPT", "LOAD", SCRIPT)
    try:
        redis.call("EVALSHA", HASH, "0")
    except RedisError:
        if VARIANT != "reloads":
            return 500, ""
        redis.call("EVAL", SCRIPT, "0")
    return 200, ""


def track(_: Message) -> tuple[int, str]:
    reader = Connection()
    reader.send("HELLO", "3")
    reader.send("CLIENT", "TRACKING", "ON")
    while reader.stream.readline() not in (b"+OK\r\n", b""):
        pass

    writer = threading.Thread(target=Connection().call, args=["INCR", "k"])
    writer.start()
    reader.send("GET", "k")
    # If the invalidation came first, a cache would keep the old value for good.
    if reader.stream.readline().startswith(b">"):
        Connection().call("INCR", "stale")
    writer.join()
    return 200, ""


serve({"/script": run_script, "/track": track})
