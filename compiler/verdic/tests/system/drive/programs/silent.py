"""Counts a visit, unless its variant keeps it from doing so."""

import threading
import time

from resp import Connection
from web import VARIANT, Message, serve

FOREVER_S = 600
lock = threading.Lock()


def visit(_: Message) -> tuple[int, str]:
    if VARIANT == "sleeps":
        time.sleep(FOREVER_S)
    with lock:
        if VARIANT == "blocks":
            counter.call("BLPOP", "permits", "0")
        if VARIANT != "bypasses":
            counter.call("INCR", "visits" if VARIANT == "misspells" else "hits")
    return 200, ""


if VARIANT != "bypasses":
    counter = Connection()
serve({"/visit": visit})
