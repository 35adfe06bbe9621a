"""Conversations with `http_peer.py`. The rule matches the requests that have `held` in their target."""

from http_peer import CHUNKED, CHUNKS, KEPT, LAST, MANY_HEADERS, read_body, read_head
from talk import Talk, note, play

UPGRADE = b"Connection: upgrade\r\nUpgrade: shout\r\n"


def get(target: bytes, headers: bytes = b"") -> bytes:
    return b"GET /%b HTTP/1.1\r\nHost: peer\r\n%b\r\n" % (target, headers)


def hear(talk: Talk) -> None:
    head = read_head(talk.stream)
    note(head + read_body(talk.stream, head))


def finish(talk: Talk) -> None:
    """Shows that the connection still works, and that nothing is left on it."""
    talk.send(get(b"close"))
    talk.read_to_end()


def keep_alive() -> None:
    talk = Talk()
    for path, response in KEPT.items():
        talk.send_mapped(get(path + b"?held"))
        note(talk.stream.read(len(response)))
    talk.send_mapped(b"HEAD /chunks?held HTTP/1.1\r\n\r\n")
    note(read_head(talk.stream))
    talk.send_mapped(b"GET /old-kept?held HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
    hear(talk)
    finish(talk)


def server_ends() -> None:
    for path in LAST:
        talk = Talk()
        talk.send_mapped(get(path + b"?held"))
        talk.read_to_end()


def client_ends() -> None:
    for request in get(b"held", b"Connection: close\r\n"), b"GET /held HTTP/1.0\r\n\r\n":
        talk = Talk()
        talk.send_mapped(request)
        talk.read_to_end()

    talk = Talk()
    talk.send_mapped(get(b"held"))
    talk.half_close()
    talk.read_to_end()


def requests_arrive_unchanged() -> None:
    talk = Talk()
    chunked = b"POST /held HTTP/1.1\r\n" + CHUNKED + CHUNKS
    for request in b"\r\n" + get(b"held"), get(b"held", MANY_HEADERS), chunked:
        talk.send_mapped(request)
        hear(talk)
    finish(talk)


def pipeline() -> None:
    talk = Talk()
    talk.send_mapped(get(b"plain") + get(b"held") + get(b"hints") + get(b"close") + get(b"plain"))
    talk.read_to_end()


def expect_continue() -> None:
    head = b"POST /echo HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n"
    talk = Talk()
    talk.send_mapped(get(b"held") + head)
    hear(talk)
    hear(talk)
    talk.send(b"a")
    hear(talk)

    # A client need not wait.
    talk.send(head + b"b")
    finish(talk)


def events() -> None:
    talk = Talk()
    talk.send(get(b"events"))
    note(read_head(talk.stream))
    note(read_head(talk.stream))

    other = Talk()
    other.send(get(b"seen"))
    finish(other)
    finish(talk)


def upgrade() -> None:
    talk = Talk()
    talk.send_mapped(get(b"upgrade?held", UPGRADE) + b"\0early\n")
    hear(talk)
    note([talk.stream.readline(), talk.stream.readline()])
    talk.send(b"\0late\n")
    talk.half_close()
    talk.read_to_end()


def refused_upgrade() -> None:
    talk = Talk()
    talk.send_mapped(get(b"held", UPGRADE) + get(b"close"))
    talk.read_to_end()


play(
    [
        keep_alive,
        server_ends,
        client_ends,
        requests_arrive_unchanged,
        pipeline,
        expect_continue,
        events,
        upgrade,
        refused_upgrade,
    ]
)
