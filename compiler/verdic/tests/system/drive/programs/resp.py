"""A client for Redis."""

import os

from web import connect


class RedisError(Exception):
    pass


class Connection:
    """It goes to `REDIS`."""

    def __init__(self) -> None:
        self.socket = connect(os.environ["REDIS"])
        self.stream = self.socket.makefile("rb")
        if password := os.environ.get("PASSWORD"):
            self.call("AUTH", password)

    def send(self, *words: str) -> None:
        arguments = "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
        self.socket.sendall(f"*{len(words)}\r\n{arguments}".encode())

    def receive(self) -> list[str]:
        """The values of the next reply. `nil` has none."""
        line = self.stream.readline().decode().rstrip()
        match line[:1], line[1:]:
            case "", _:
                raise ConnectionResetError("Redis has closed the connection")
            case "-", error:
                raise RedisError(error)
            case "$", "-1":
                return []
            case "$", length:
                return [self.stream.read(int(length) + 2)[:-2].decode()]
            case "*", count:
                return [value for _ in range(int(count)) for value in self.receive()]
        return [line[1:]]

    def call(self, *words: str) -> list[str]:
        self.send(*words)
        return self.receive()
