"""A server that breaks off its responses, if the first argument is `serve`. Otherwise, its client."""

import socket
import struct
import sys

from talk import Talk, play
from web import Message


def break_off() -> None:
    listener = socket.create_server(("127.0.0.1", int(sys.argv[2])))
    while True:
        with listener.accept()[0] as connection, connection.makefile("rb") as stream:
            head = Message(stream).head
            if head:
                connection.sendall(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf")
            if "/reset" in head:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def ends() -> None:
    for path in b"/fin", b"/reset":
        talk = Talk()
        talk.send_mapped(b"POST %s HTTP/1.1\r\nhost: peer\r\n\r\n" % path)
        talk.read_to_end()


if sys.argv[1:2] == ["serve"]:
    break_off()
else:
    play([ends])
