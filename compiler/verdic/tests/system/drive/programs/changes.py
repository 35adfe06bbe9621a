"""Changes data as the variables say: `AT_START`, `ONCE` at the first request, and `IN_RUN` at each."""

import itertools
import os
import sys
import threading

import pg
import resp
from web import VARIANT, Message, connect, serve

IS_REDIS = sys.argv[2] == "redis"
OFFERS = itertools.count(1001)


def run(requests: str) -> None:
    """Sends requests, which ` | ` separates, on a new connection."""
    if not requests:
        return
    if IS_REDIS:
        redis = resp.Connection()
        for command in requests.split(" | "):
            redis.call(*command.split())
    else:
        database = pg.Connection(os.environ.get("USES", "app"), os.environ.get("OPTIONS", ""))
        if "AT_LOGIN" in os.environ:
            database.query(os.environ["AT_LOGIN"])
        for sql in requests.split(" | "):
            database.query(sql)


def write_directly(address: str) -> None:
    """Acts as a client that does not go through the proxy."""
    if IS_REDIS:
        with connect(f"127.0.0.1:{address}") as direct:
            direct.sendall(b"SELECT 3\r\nSET other 1\r\nQUIT\r\n")
            direct.makefile().read()
    else:
        pg.Connection(address=address).query(f"INSERT INTO offers VALUES ({next(OFFERS)})")


def add(_: Message) -> tuple[int, str]:
    run(os.environ.pop("ONCE", ""))
    run(os.environ.get("IN_RUN", ""))
    if address := os.environ.get("OTHER_CLIENT"):
        write_directly(address)
    if VARIANT == "silent":
        open("changed", "w").close()
        threading.Event().wait()
    if VARIANT == "dies":
        os._exit(1)
    run("INCR counter" if IS_REDIS else "UPDATE counter SET n = n + 1 RETURNING n")
    return 200, ""


run(os.environ.get("AT_START", ""))
serve({"/add": add})
