"""A server and a client for HTTP. Those of the standard library take longer to import than a run takes."""

import os
import socket
import sys
import threading
from collections.abc import Callable
from io import BufferedReader

# The test names what the program does differently, such as its mistake.
VARIANT = os.environ.get("VARIANT", "")


class Message:
    """A request or a response."""

    def __init__(self, stream: BufferedReader) -> None:
        self.head = stream.readline().decode().split()
        self.headers: dict[str, str] = {}
        while line := stream.readline().decode().strip():
            name, value = line.split(":", 1)
            self.headers[name.lower()] = value.strip()
        self.body = stream.read(int(self.headers.get("content-length", "0"))).decode()


Handler = Callable[[Message], tuple[int, str]]


def encode(head: str, body: str, headers: dict[str, str]) -> bytes:
    headers = {**headers, "content-length": str(len(body.encode())), "connection": "close"}
    lines = [head, *(f"{name}: {value}" for name, value in headers.items()), "", body]
    return "\r\n".join(lines).encode()


def connect(address: str) -> socket.socket:
    host, port = address.split(":")
    connection = socket.socket()
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.connect((host, int(port)))
    return connection


def send(address: str, path: str, body: str = "", **headers: str) -> socket.socket:
    """Sends a POST, and returns its connection."""
    connection = connect(address)
    connection.sendall(encode(f"POST {path} HTTP/1.1", body, {"host": address, **headers}))
    return connection


def receive(connection: socket.socket) -> Message:
    with connection, connection.makefile("rb") as stream:
        response = Message(stream)
    if not response.head:
        raise ConnectionResetError
    return response


def post(address: str, path: str, body: str = "", **headers: str) -> Message:
    return receive(send(address, path, body, **headers))


def serve(routes: dict[str, Handler]) -> None:
    """Listens at the port that the first argument names. Each request has a thread."""

    def respond(connection: socket.socket) -> None:
        with connection, connection.makefile("rb") as stream:
            request = Message(stream)
            if not request.head:
                return
            assert request.headers["host"], "HTTP/1.1 requires a host"
            handler = routes.get(request.head[1].split("?")[0])
            status, body = handler(request) if handler else (404, "")
            connection.sendall(encode(f"HTTP/1.1 {status} Done", body, {}))

    listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
    while True:
        threading.Thread(target=respond, args=[listener.accept()[0]], daemon=True).start()
