"""Conversations in RESP2 and RESP3. A command with the word `held` is mapped."""

import re
import shlex
import zlib
from collections.abc import Callable

from talk import Talk, note, play


def encode(command: str) -> bytes:
    words = [word.encode("latin-1") for word in shlex.split(command)]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)


class Redis(Talk):
    def __init__(self, version: int = 2) -> None:
        super().__init__()
        self.send(encode(f"HELLO {version}"))
        self.reply()

    def reply(self) -> bytes:
        line = self.stream.readline()
        kind = line[:1]
        if kind in b"$=!" and int(line[1:]) >= 0:
            return line + self.stream.read(int(line[1:]) + 2)
        if kind in b"*~>%":
            return line + b"".join(self.reply() for _ in range(int(line[1:]) * (2 if kind == b"%" else 1)))
        return line

    def hear(self, count: int) -> None:
        for _ in range(count):
            reply = self.reply()
            note(reply if len(reply) < 1000 else (len(reply), zlib.crc32(reply)))

    def pipeline(self, *commands: str, replies: int | None = None) -> None:
        data = b"".join(map(encode, commands))
        (self.send_mapped if b"held" in data else self.send)(data)
        self.hear(len(commands) if replies is None else replies)

    def one_by_one(self, *commands: str) -> None:
        for command in commands:
            self.pipeline(command)


def in_both_versions(conversation: Callable[[Redis, Redis], None]) -> Callable[[], None]:
    """Gives a conversation its connection, a second one, and an empty database."""

    def both() -> None:
        for version in (2, 3):
            redis, other = Redis(version), Redis()
            other.pipeline("FLUSHDB")
            conversation(redis, other)
            redis.pipeline("ECHO held", "QUIT", "INCR late", replies=2)
            redis.read_to_end()
            other.pipeline("GET late")
            other.close()

    both.__name__ = conversation.__name__
    return both


@in_both_versions
def types(redis: Redis, _: Redis) -> None:
    redis.pipeline("SET k '\xff\r\n\0'", "MGET k held", "DUMP k", "LPOP k", "NONSENSE", "HELLO 4")
    redis.pipeline("COMMAND INFO get set")
    for value in (
        "{double=0.1}, {double=1/0}, true, false, {err='NO way'}, {ok='fine'}",
        "{big_number='123456789012345678901234567890'}, {verbatim_string={format='txt', string='a'}}",
        "{set={[{map={a={set={}}}}]=true}}",
    ):
        redis.pipeline(f'EVAL "redis.setresp(3) return {{{value}}}" 1 held')
    redis.pipeline("EVAL 'local t = {} for i = 1, 100 do t = {t} end return t' 0")
    redis.pipeline("EVAL 'local t = {} for i = 1, 20000 do t[i] = i end return t' 0")
    redis.pipeline(f"EVALSHA {'0' * 40} 0", f"SCRIPT EXISTS {'0' * 40}")


@in_both_versions
def inline(redis: Redis, _: Redis) -> None:
    redis.send_mapped(b"ping\n\r\n*0\r\n*-1\r\nSET k \"a\\x41 b\"\r\n  mget k 'held'\r\nhello there\r\n")
    redis.hear(4)


@in_both_versions
def transactions(redis: Redis, other: Redis) -> None:
    for say in (redis.pipeline, redis.one_by_one):
        say("MULTI", "INCR held", "MULTI", "WATCH k", "PING", "SET k v", "LPOP k", "EXEC")
        say("MULTI", "INCR held", "NONSENSE", "EXEC", "EXEC", "DISCARD")
        say("MULTI", "INCR n", "DISCARD", "MULTI now", "GET held")
        say("WATCH n")
        other.pipeline("INCR n")
        say("MULTI", "INCR held", "EXEC")
    redis.pipeline("MULTI", "RESET")


@in_both_versions
def databases(redis: Redis, _: Redis) -> None:
    redis.one_by_one("SELECT 99", "INCR held", "MULTI", "SELECT 99", "EXEC", "INCR held")
    redis.one_by_one("MULTI", "SELECT 1", "NONSENSE", "EXEC", "INCR held", "SELECT 1", "RESET")


@in_both_versions
def subscriptions(redis: Redis, other: Redis) -> None:
    redis.pipeline("SUBSCRIBE", "UNSUBSCRIBE", "RPUSH list message a b")
    redis.pipeline("SUBSCRIBE a b held a", "PSUBSCRIBE a*", "SSUBSCRIBE s", replies=6)
    other.pipeline("PUBLISH a 1", "SPUBLISH s 2")
    redis.pipeline("PING", "PING x", "GET held", replies=6)

    # The order of these confirmations is that of a hash table.
    redis.send(encode("UNSUBSCRIBE"))
    note([redis.reply()[-4:] for _ in range(3)])
    redis.pipeline("PUNSUBSCRIBE", "SUNSUBSCRIBE s", "LRANGE list 0 -1")
    redis.pipeline("MULTI", "SUBSCRIBE a", "EXEC")
    other.pipeline("PUBLISH a 3")
    redis.pipeline("RESET", "LRANGE list 0 -1", replies=3)


@in_both_versions
def silence(redis: Redis, _: Redis) -> None:
    redis.pipeline("CLIENT REPLY SKIP", "INCR held", "INCR n", "CLIENT REPLY MAYBE", replies=2)
    redis.pipeline("CLIENT REPLY OFF", "INCR held", "CLIENT REPLY SKIP", "NONSENSE", "INCR n", replies=0)
    redis.pipeline("CLIENT REPLY ON", "GET n")
    redis.pipeline("CLIENT REPLY SKIP", "CLIENT REPLY SKIP", "INCR n", "INCR n", replies=1)
    redis.pipeline("CLIENT REPLY SKIP", "CLIENT REPLY ON", "CLIENT REPLY OFF", "RESET", replies=2)


@in_both_versions
def blocking(redis: Redis, other: Redis) -> None:
    redis.pipeline("BLPOP queue 0", "LLEN queue", replies=0)
    other.pipeline("RPUSH queue a b")
    redis.hear(2)
    redis.pipeline("BLPOP empty 0.01")


def push_while_blocked() -> None:
    redis, other = Redis(3), Redis()
    redis.pipeline("SUBSCRIBE a", "BLPOP jobs 0", replies=1)
    other.pipeline("PUBLISH a 1")
    redis.hear(1)
    other.pipeline("RPUSH jobs a")
    redis.hear(1)


def hang_up_while_blocked() -> None:
    redis = Redis()
    redis.pipeline("BLPOP jobs 0", replies=0)
    redis.half_close()
    redis.read_to_end()
    Redis().pipeline("RPUSH jobs a", "LPOP jobs")


def monitor() -> None:
    redis = Redis()
    redis.pipeline("MONITOR", "MONITOR", replies=1)
    redis.send_mapped(encode("PING") + encode("ECHO held") + encode("QUIT"))
    # A monitor also sees the commands of `drive`.
    lines = [line for line in redis.stream if b"[" not in line or b"held" in line]
    note([re.sub(rb".*\]", b"", line) for line in lines])


def protocol_errors() -> None:
    for data in (b"*x\r\n", b"*1\r\n:1\r\n", b"*1\r\n$-1\r\n", b"*1\r\n$999999999999\r\n", b'GET "a\r\n'):
        redis = Redis()
        redis.send_mapped(encode("GET held") + data + encode("PING"))
        redis.read_to_end()


play(
    [
        types,
        inline,
        transactions,
        databases,
        subscriptions,
        silence,
        blocking,
        push_while_blocked,
        hang_up_while_blocked,
        monitor,
        protocol_errors,
    ]
)
