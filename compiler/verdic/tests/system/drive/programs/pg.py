"""A client for the simple and the extended protocol of PostgreSQL. All values are text."""

import base64
import hashlib
import hmac
import os
import struct

from web import connect

Rows = list[list[str]]
Statement = tuple[str, list[str]]


class SqlError(Exception):
    pass


def text(value: str) -> bytes:
    return value.encode() + b"\0"


def message(tag: bytes, body: bytes = b"") -> bytes:
    return tag + struct.pack("!i", len(body) + 4) + body


def parse(sql: str) -> bytes:
    return message(b"P", text("") + text(sql) + struct.pack("!h", 0))


def execute(values: list[str]) -> bytes:
    """Runs the statement that was parsed last."""
    cells = b"".join(struct.pack("!i", len(value.encode())) + value.encode() for value in values)
    bind = text("") + text("") + struct.pack("!hh", 0, len(values)) + cells + struct.pack("!h", 0)
    return message(b"B", bind) + message(b"D", b"P\0") + message(b"E", text("") + struct.pack("!i", 0))


def cells(row: bytes) -> list[str]:
    found = []
    rest = row[2:]
    while rest:
        end = 4 + int.from_bytes(rest[:4], "big")
        found.append(rest[4:end].decode())
        rest = rest[end:]
    return found


class Connection:
    """It goes to `DB` by default, as the user `app`. Each method returns the rows, or raises an error."""

    def __init__(self, database: str = "app", options: str = "", address: str = "") -> None:
        self.socket = connect(address or os.environ["DB"])
        self.stream = self.socket.makefile("rb")
        login = b"".join(map(text, ["user", "app", "database", database, "options", options, ""]))
        self.socket.sendall(message(b"", struct.pack("!i", 3 << 16) + login))
        if self.read()[1].startswith(struct.pack("!i", 10)):
            self.prove_password(os.environ["PASSWORD"])
        self.exchange(b"")

    def prove_password(self, password: str) -> None:
        """SCRAM-SHA-256, of RFC 5802."""
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        choice = text("SCRAM-SHA-256") + struct.pack("!i", len(first) + 3) + b"n,," + first
        self.socket.sendall(message(b"p", choice))
        challenge = self.read()[1][4:]
        nonce, salt, rounds = (field[2:] for field in challenge.split(b","))
        salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), int(rounds))
        key = hmac.digest(salted, b"Client Key", "sha256")
        final = b"c=biws,r=" + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join([first, challenge, final]), "sha256")
        proof = bytes(one ^ other for one, other in zip(key, signature, strict=True))
        self.socket.sendall(message(b"p", final + b",p=" + base64.b64encode(proof)))

    def read(self) -> tuple[bytes, bytes]:
        header = self.stream.read(5)
        if not header:
            raise ConnectionResetError("PostgreSQL has closed the connection")
        return header[:1], self.stream.read(int.from_bytes(header[1:], "big") - 4)

    def exchange(self, messages: bytes) -> Rows:
        self.socket.sendall(messages)
        answers = [self.read()]
        while answers[-1][0] != b"Z":
            answers.append(self.read())
        for tag, body in answers:
            if tag == b"E":
                raise SqlError(body)
        return [cells(body) for tag, body in answers if tag == b"D"]

    def query(self, sql: str) -> Rows:
        """The simple protocol."""
        return self.exchange(message(b"Q", text(sql)))

    def pipeline(self, statements: list[Statement]) -> Rows:
        """Sends all statements before it reads an answer."""
        batch = b"".join(parse(sql) + execute(values) for sql, values in statements)
        return self.exchange(batch + message(b"S"))

    def prepared(self, sql: str, values: list[str]) -> Rows:
        """Waits until the statement is prepared, and only then sends its values."""
        self.exchange(parse(sql) + message(b"D", b"S\0") + message(b"S"))
        return self.exchange(execute(values) + message(b"S"))
