"""Reads a key with client-side caching, while another connection changes it."""

from talk import Talk
from web import Message, serve


def race(_: Message) -> tuple[int, str]:
    reader = Talk()
    reader.send(b"*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*3\r\n$6\r\nCLIENT\r\n$8\r\nTRACKING\r\n$2\r\nON\r\n")
    while reader.stream.readline() not in (b"+OK\r\n", b""):
        pass

    writer = Talk()
    writer.send(b"*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n")
    reader.send(b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n")
    # If the invalidation came before the value, a cache would keep the old value for good.
    is_stale = reader.stream.read(1) == b">"
    reader.close()
    writer.stream.readline()
    writer.close()
    return 500 if is_stale else 200, ""


serve({"/race": race})
