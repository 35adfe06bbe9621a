"""Allows one request in each window. Without a variant, it counts and sets the expiry in two commands."""

import hashlib

from resp import Connection, RedisError
from web import VARIANT, Message, serve

SCRIPT = """
local count = redis.call('incr', KEYS[1])
if count == 1 then redis.call('expire', KEYS[1], 3600) end
return count
"""


def count(redis: Connection) -> str:
    if VARIANT == "script":
        try:
            return redis.call("EVALSHA", hashlib.sha1(SCRIPT.encode()).hexdigest(), "1", "hits")[0]
        except RedisError:
            return redis.call("EVAL", SCRIPT, "1", "hits")[0]
    if VARIANT in ("multi", "no_expiry"):
        redis.call("MULTI")
        redis.call("INCR", "hits")
        redis.call("EXPIRE", "misses" if VARIANT == "no_expiry" else "hits", "3600")
        return redis.call("EXEC")[0]
    [hits] = redis.call("INCR", "hits")
    if hits == "1":
        redis.call("EXPIRE", "hits", "3600")
    return hits


def hit(_: Message) -> tuple[int, str]:
    try:
        return 200 if count(Connection()) == "1" else 429, ""
    except ConnectionResetError:
        return 502, ""


serve({"/hit": hit})
