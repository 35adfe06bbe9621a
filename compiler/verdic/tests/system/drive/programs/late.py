"""Connects only when it gets a request. `USES` is its database, of which the `program` says nothing."""

import os

import pg
import resp
from web import VARIANT, Message, serve


def count_rows(_: Message) -> tuple[int, str]:
    if VARIANT == "second_database":
        pg.Connection("postgres").query("SELECT 1")

    database = pg.Connection(os.environ["USES"])
    if VARIANT == "unmapped_first":
        database.query("INSERT INTO items VALUES (0)")
    database.query("SELECT count(*) FROM items WHERE n > 0")
    if VARIANT == "unmapped_first":
        assert database.query("DELETE FROM items WHERE n = 0 RETURNING n"), "the reset has run twice"
    return 200, ""


def count_elements(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    redis.call("ECHO", "hello")
    if VARIANT == "second_database":
        redis.call("SELECT", "5")
        redis.call("GET", "cached")
    if VARIANT == "queued_select":
        for command in ["SLOWLOG LEN", "MULTI", "SELECT 3", "GET cached", "EXEC"]:
            redis.call(*command.split())

    redis.call("SELECT", os.environ["USES"])
    if VARIANT == "unmapped_first":
        redis.call("LRANGE", "items", "0", "-1")
    redis.call("LLEN", "items")
    if VARIANT == "differs_once":
        other = resp.Connection()
        other.call("SELECT", "5")
        if other.call("DEL", "items") == ["1"]:
            redis.call("LLEN", "items")
    return 200, ""


def reset(_: Message) -> tuple[int, str]:
    """The `reset` of the process may be the first to need the database."""
    if VARIANT == "own_reset":
        assert not pg.Connection(os.environ["USES"]).query("SELECT n FROM items"), "the reset has not run"
    return 200, ""


if VARIANT == "health_check":
    probe = resp.Connection()
    probe.call("PING")
serve({"/rows": count_rows, "/elements": count_elements, "/reset": reset})
