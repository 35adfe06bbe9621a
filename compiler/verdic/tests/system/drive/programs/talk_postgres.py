"""Conversations with PostgreSQL. A statement with the word `held` is mapped."""

import struct

from pg import execute, message, parse, text
from talk import Talk, note, play

SYNC = message(b"S")
FLUSH = message(b"H")
TERMINATE = message(b"X")
COPY_DONE = message(b"c")


def query(sql: str) -> bytes:
    return message(b"Q", text(sql))


def run(sql: str) -> bytes:
    return parse(sql) + execute([])


def startup(*settings: str, minor: int = 0) -> bytes:
    return message(b"", struct.pack("!hh", 3, minor) + b"".join(map(text, ["user", "app", *settings, ""])))


class Client(Talk):
    key = b""

    def read(self, tags: str = "Z") -> None:
        """Notes all messages until these have come, without the numbers of processes."""
        while tags:
            tag, length = struct.unpack("!ci", self.stream.read(5))
            body = self.stream.read(length - 4)
            if tag == b"K":
                self.key = body
            note((tag, {b"K": b"", b"A": body[4:]}.get(tag, body)))
            tags = tags.removeprefix(tag.decode())

    def ask(self, messages: bytes, tags: str = "Z") -> None:
        (self.send_mapped if b"held" in messages else self.send)(messages)
        self.read(tags)

    def leave(self) -> None:
        self.ask(query("SELECT 'in step' AS held"))
        self.send(TERMINATE)
        self.read_to_end()


def log_in() -> Client:
    client = Client()
    client.ask(startup() + query("CREATE TEMP TABLE t (n int)"), "ZZ")
    return client


def greetings() -> None:
    client = Client()
    client.send(message(b"", struct.pack("!hh", 1234, 5679)))
    note(client.stream.read(1))
    client.ask(startup("database", "", "_pq_.unknown", "on", minor=2))
    client.leave()

    client = Client()
    client.send(startup("database", "missing"))
    client.read_to_end()


def leaving_before_the_answer() -> None:
    client = log_in()
    client.send_mapped(query("SELECT 1 AS held") + TERMINATE)
    client.read_to_end()

    client = log_in()
    client.send_mapped(query("SELECT 1 AS held") + query("SELECT 2"))
    client.half_close()
    client.read_to_end()


def fatal_error() -> None:
    client = log_in()
    client.send_mapped(query("SELECT pg_terminate_backend(pg_backend_pid()) AS held, pg_sleep(600)"))
    client.read_to_end()


def cancel_after_a_notice() -> None:
    client = log_in()
    client.ask(query("DO $$ BEGIN RAISE NOTICE 'running'; PERFORM pg_sleep(600); END $$"), "N")
    canceller = Talk()
    canceller.send(message(b"", struct.pack("!hh", 1234, 5678) + client.key))
    canceller.read_to_end()
    client.stream.read(int.from_bytes(client.stream.read(5)[1:], "big") - 4)  # Its context varies.
    client.read()
    client.leave()


def unasked_messages() -> None:
    client = log_in()
    client.ask(query("LISTEN news; NOTIFY news, 'own'; SET application_name = held"))
    client.ask(query("DROP TABLE IF EXISTS held"))
    other = log_in()
    other.ask(query("NOTIFY news, 'other'"))
    client.read("A")
    other.leave()
    client.leave()


def copies() -> None:
    client = log_in()
    for encode, sync in (query, b""), (run, SYNC):
        copy = encode("COPY t FROM STDIN (NULL held)") + sync
        client.ask(copy, "G")
        client.ask(message(b"d", b"1\n") + FLUSH + SYNC + message(b"d", b"2\n") + COPY_DONE + sync)
        client.ask(copy + message(b"d", b"3\n") + COPY_DONE + sync)
        client.ask(copy + message(b"f", text("never mind")) + sync)
        client.ask(copy + message(b"d", b"bad\n") + COPY_DONE + sync)
        client.ask(copy + message(b"d", b"bad\n"), "E")
        client.ask(message(b"d", b"4\n") + COPY_DONE + sync)
        client.ask(encode("COPY t TO STDOUT (NULL held)") + sync)
        client.ask(query("DELETE FROM t"))
    client.leave()


def pipelines() -> None:
    client = log_in()
    client.ask(run("SELECT 1 AS held") + FLUSH, "C")
    client.ask(run("SELECT 1 / 0") + FLUSH, "E")
    client.ask(run("SELECT 2 AS held") + query("SELECT 3") + SYNC + run("SELECT 4") + SYNC, "ZZ")
    client.ask(run("INSERT INTO t AS held VALUES (1)") + run("INSERT INTO t VALUES (2)") + run("bad") + SYNC)
    client.ask(query("SELECT count(*) FROM t") + query("") + run("") + SYNC + SYNC, "ZZZZ")
    client.leave()


def suspended_portal() -> None:
    client = log_in()
    two_rows = message(b"E", text("") + struct.pack("!i", 2))
    client.ask(
        parse("SELECT generate_series(1, 5) AS held") + message(b"B", bytes(8)) + two_rows + FLUSH, "s"
    )
    client.ask(two_rows + two_rows + message(b"C", b"P\0") + SYNC)
    client.leave()


def write_in_portions() -> None:
    client = log_in()
    insert = parse("INSERT INTO t AS held SELECT generate_series(1, 4) RETURNING n") + message(b"B", bytes(8))
    for first, later in (1, []), (1, [2, 2, 2]), (2, [2, 2]), (3, [0, 0]), (4, [1]), (5, [1]), (0, [1]):
        executes = [message(b"E", text("") + struct.pack("!i", limit)) for limit in [first, *later]]
        client.ask(insert + b"".join(executes) + SYNC)
        client.ask(query("BEGIN"))
        client.ask(insert + executes[0] + SYNC)
        client.ask(b"".join(executes[1:]) + SYNC + query("COMMIT"), "ZZ")
    client.leave()


def other_encoding() -> None:
    client = log_in()
    client.ask(query("SET client_encoding = LATIN1"))
    client.ask(message(b"Q", b"SELECT 1 AS held, 2 AS caf\xe9\0"))
    client.leave()


def work_before_a_statement_is_prepared() -> None:
    set_config = struct.pack("!ihhi3si1si1sh", 2078, 0, 3, 3, b"a.b", 1, b"1", 1, b"t", 0)
    for messages, tags in [
        (query("BEGIN") + message(b"F", set_config), "ZZ"),
        (query("BEGIN") + query("SET LOCAL a.b = 2") + query("SELECT 1") + query("BEGIN"), "ZZZZ"),
        (query("BEGIN; SET LOCAL a.b = 3"), "Z"),
        (query("BEGIN READ ONLY") + query("COMMIT AND CHAIN") + query("SET LOCAL a.b = 4"), "ZZZ"),
    ]:
        client = log_in()
        client.ask(messages, tags)
        client.send(parse("SELECT current_setting('a.b') AS held, current_setting('transaction_read_only')"))
        client.ask(SYNC)
        client.send_mapped(execute([]) + SYNC)
        client.read()
        client.leave()


play(
    [
        greetings,
        leaving_before_the_answer,
        fatal_error,
        cancel_after_a_notice,
        unasked_messages,
        copies,
        pipelines,
        suspended_portal,
        write_in_portions,
        other_encoding,
        work_before_a_statement_is_prepared,
    ]
)
