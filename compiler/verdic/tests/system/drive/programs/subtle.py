"""Handlers that look like those of their models in most of what they send."""

import os
import socket
import sys
import threading
import time

import pg
import resp
from web import VARIANT, Message, encode, post, send, serve


def eager(_: Message) -> tuple[int, str]:
    """It does not wait for the first answer."""
    with send(os.environ["STORE"], "/read"):
        time.sleep(0.02)
        post(os.environ["STORE"], "/write")
    return 200, ""


def patient(_: Message) -> tuple[int, str]:
    post(os.environ["STORE"], "/read")
    post(os.environ["STORE"], "/write")
    return 200, ""


def subscribe(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    for command in ["INCR n", "SUBSCRIBE news", "UNSUBSCRIBE", "INCR n"]:
        redis.call(*command.split())
    return 200, ""


def share_locks(_: Message) -> tuple[int, str]:
    """Shared locks cannot deadlock."""
    database, index = pg.Connection(), int(sys.argv[2])
    for key in [index, 1 - index]:
        database.query(f"SELECT pg_advisory_lock_shared({key})")
    database.query("SELECT pg_advisory_unlock_all()")
    return 200, ""


def cross_responses() -> None:
    """A balance goes to the caller that has come last."""
    waiting: list[socket.socket] = []

    def respond(connection: socket.socket) -> None:
        request = Message(connection.makefile("rb"))
        body = ""
        if request.head[1:2] == ["/show"]:
            waiting.append(connection)
            body = post(os.environ["STORE"], "/load", request.body).body
            connection = waiting.pop()
        connection.sendall(encode("HTTP/1.1 200 OK", body, {}))

    listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
    while True:
        threading.Thread(target=respond, args=[listener.accept()[0]], daemon=True).start()


if VARIANT == "crosses":
    cross_responses()
if VARIANT == "counts_starts":
    resp.Connection().call("INCR", "n")
serve({"/go": eager if VARIANT == "eager" else patient, "/subscribe": subscribe, "/lock": share_locks})
