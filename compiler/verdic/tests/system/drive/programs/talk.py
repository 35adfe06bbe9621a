"""Plays scripted conversations with the server at `PEER`, and writes what comes back to `transcript.txt`."""

import os
import socket
import sys
from collections.abc import Callable

from web import Message, connect, serve

transcript: list[str] = []


def note(value: object) -> None:
    """Adds a line to the transcript."""
    transcript.append(repr(value))


class Talk:
    """One connection. A script reads from `stream`, and notes whatever is equal in every run."""

    def __init__(self) -> None:
        self.socket = connect(os.environ["PEER"])
        self.stream = self.socket.makefile("rb")

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def send_mapped(self, data: bytes) -> None:
        """Sends requests of which exactly one matches the rule. Read its answer before calling this again."""
        transcript.append("mapped")
        self.send(data)

    def half_close(self) -> None:
        self.socket.shutdown(socket.SHUT_WR)

    def read_to_end(self) -> None:
        """Notes all further bytes, and how the server ends the connection."""
        rest = b""
        try:
            while chunk := self.stream.read1():
                rest += chunk
            note((rest, "FIN"))
        except ConnectionResetError:
            note((rest, "reset"))
        self.close()

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


def play(conversations: list[Callable[[], None]]) -> None:
    """Plays the conversations at once or, if the script is given a port, for each `POST /talk`."""

    def play_all(_: Message | None) -> tuple[int, str]:
        transcript.clear()
        for conversation in conversations:
            transcript.append(f"# {conversation.__name__}")
            conversation()
        with open("transcript.txt", "w", encoding="utf-8") as file:
            file.write("\n".join(transcript))
        return 200, ""

    if sys.argv[1:]:
        serve({"/talk": play_all})
    else:
        play_all(None)
