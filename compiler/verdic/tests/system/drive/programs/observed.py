"""A client and a service for small models. The second argument lists the paths that the client requests."""

import os
import sys
import threading
import time

from web import VARIANT, Message, post, receive, send, serve

PEER = os.environ.get("PEER", "")
stock = 1


def go(_: Message) -> tuple[int, str]:
    for path in sys.argv[2].split(","):
        post(PEER, f"/{path}")
    if VARIANT == "late":
        threading.Timer(0.3, post, [PEER, "/ask"]).start()
    return 200, ""


def crowd(_: Message) -> tuple[int, str]:
    """Sends equal requests, that of the last thread first."""
    connections = {n: send(PEER, "/ask") for n in reversed(range(int(sys.argv[2])))}

    def finish(n: int) -> None:
        receive(connections[n])
        post(PEER, "/mail", str(n))

    threads = [threading.Thread(target=finish, args=[n]) for n in connections]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return 200, ""


def store(value: int) -> tuple[int, str]:
    global stock
    stock = value
    return 200, str(stock)


if VARIANT == "starts_once":
    os.mkdir("started")
if VARIANT == "migrates":
    os.mkdir("migrating")
    time.sleep(0.2)
    os.rmdir("migrating")

serve(
    {
        "/go": go,
        "/crowd": crowd,
        "/ask": lambda _: (200, str(stock)),
        "/take": lambda _: store(stock - 1),
        "/refill": lambda _: store(1),
        "/look": lambda _: (200, post(PEER, "/ask").body),
    }
)
