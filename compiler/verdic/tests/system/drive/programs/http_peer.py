"""A server that uses each way in which HTTP/1.1 can frame, compress and end a response."""

import gzip
import os
import socket
import struct
import sys
import threading
import zlib
from contextlib import suppress
from io import BufferedReader

OK = b"HTTP/1.1 200 OK\r\n"
SEVEN = b"Content-Length: 1\r\n\r\n7"
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
CHUNKS = b'2;a=b\r\nab\r\n1;c="d"\r\nc\r\n0\r\nX-Sum: 3\r\n\r\n'
MANY_HEADERS = b"".join(b"X-%d: a\r\n" % n for n in range(300))

# The responses after which the connection stays open, by their paths.
KEPT = {
    b"plain": OK + SEVEN,
    b"old-kept": b"HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\n" + SEVEN,
    b"empty": b"HTTP/1.1 204 No Content\r\n\r\n",
    b"unchanged": b"HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n",
    b"hints": b"HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + OK + SEVEN,
    b"chunks": OK + CHUNKED + CHUNKS,
    b"many": OK + MANY_HEADERS + SEVEN,
    b"folded": OK + b"X-A: a\r\n b\r\n" + SEVEN,
    b"damaged": OK + b"Content-Encoding: gzip\r\n" + SEVEN,
}

# The responses after which the server ends the connection.
LAST = {
    b"close": OK + b"Connection: close\r\n" + SEVEN,
    b"unannounced": OK + SEVEN,
    b"old": b"HTTP/1.0 200 OK\r\n" + SEVEN,
    b"no-length": OK + b"\r\nto the end",
    b"cut-head": OK + b"Content-Le",
    b"cut-body": OK + b"Content-Length: 9\r\n\r\nabc",
    b"cut-chunks": OK + CHUNKED + CHUNKS[:12],
    b"silent": b"",
    b"reset": b"",
}

event_seen = threading.Semaphore(0)


def read_head(stream: BufferedReader) -> bytes:
    """Reads up to the first empty line after some text."""
    head = b""
    while line := stream.readline():
        head += line
        if line == b"\r\n" and head.strip():
            break
    return head


def read_body(stream: BufferedReader, head: bytes) -> bytes:
    if b"chunked" in head:
        return read_head(stream)
    length = head.lower().partition(b"content-length:")[2].split()
    return stream.read(int(length[0])) if length else b""


def with_length(body: bytes) -> bytes:
    return b"Content-Length: %d\r\n\r\n%b" % (len(body), body)


def compressed(body: bytes) -> bytes:
    return b"Content-Encoding: deflate, gzip\r\n" + with_length(gzip.compress(zlib.compress(body)))


def ask(variable: str, request: bytes) -> bytes:
    """Sends a request to the address in a variable, and reads until the connection ends."""
    host, port = os.environ[variable].split(":")
    with socket.create_connection((host, int(port))) as peer, peer.makefile("rb") as stream:
        peer.sendall(request)
        return stream.read()


def ask_played() -> None:
    """Requires that a played node frames its responses as a server does, and posts its text back."""
    responses = ask(
        "MAIL",
        b"HEAD /unknown HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"
        b"GET /address HTTP/1.1\r\nConnection: close\r\n\r\n",
    )
    first, second, text = responses.split(b"\r\n\r\n")
    assert b"connection: keep-alive" in first, first
    assert second.startswith(b"HTTP/1.1 200") and b"connection: close" in second, second

    last = ask("MAIL", b"POST /send HTTP/1.0\r\n" + with_length(text))
    assert last == b"HTTP/1.1 204 Played\r\nconnection: close\r\n\r\n", last


def respond(connection: socket.socket, stream: BufferedReader, head: bytes) -> bool:
    """Returns whether the connection stays open."""
    method, target, version = head.split()[:3]
    path = target[1:].partition(b"?")[0]
    if b"100-continue" in head:
        connection.sendall(b"HTTP/1.1 100 Continue\r\n\r\n")
    body = read_body(stream, head)

    response = (KEPT | LAST).get(path, OK + with_length(head + body))
    match path:
        case b"item":
            response = OK + b'ETag: "3"\r\nSet-Cookie: id=hidden\r\n' + compressed(b"7")
        case b"order":
            ask("STORE", b"POST /item HTTP/1.0\r\n" + compressed(b"5"))
            ask_played()
            response = OK + b"X-Version: 3\r\n" + compressed(b"7")
        case b"events":
            connection.sendall(OK + CHUNKED + b"9\r\ndata: 1\n\n\r\n")
            event_seen.acquire()
            response = b"0\r\n\r\n"
        case b"seen":
            event_seen.release()
        case b"unannounced":
            # The FIN goes out with the response, however slow the machine is.
            connection.sendall(response, getattr(socket, "MSG_MORE", 0))
            return False
        case b"reset":
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        case b"upgrade":
            connection.sendall(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: shout\r\n\r\nhello\n")
            for line in stream:
                connection.sendall(line.upper())
            connection.sendall(b"bye\n")
            return False

    connection.sendall(response[: response.index(b"\r\n\r\n") + 4] if method == b"HEAD" else response)
    is_last = b"connection: close" in head.lower() or (version == b"HTTP/1.0" and b"keep-alive" not in head)
    return path not in LAST and not is_last


def converse(connection: socket.socket) -> None:
    with connection, connection.makefile("rb") as stream, suppress(ConnectionError):
        while (head := read_head(stream)) and respond(connection, stream, head):
            pass


if __name__ == "__main__":
    listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
    while True:
        threading.Thread(target=converse, args=[listener.accept()[0]], daemon=True).start()
