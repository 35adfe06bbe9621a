"""Runs the Python statements in the variable `CODE` for each request, with clients for each protocol."""

import contextlib
import os
import struct

import pg
import resp
import web


def attempt(database: pg.Connection, *statements: str) -> None:
    """Sends each statement as a query, and goes on after errors."""
    for sql in statements:
        with contextlib.suppress(pg.SqlError):
            database.query(sql)


def first_row(database: pg.Connection, sql: str) -> None:
    """Asks for one row, as `fetchval` of asyncpg does."""
    execute = pg.message(b"E", pg.text("") + struct.pack("!i", 1))
    database.exchange(pg.parse(sql) + pg.message(b"B", bytes(8)) + execute + pg.message(b"S"))


def ask_for_tls() -> None:
    """Hangs up at the refusal, as pgx does before it connects again."""
    with web.connect(os.environ["DB"]) as connection:
        connection.sendall(struct.pack("!ii", 8, 80877103))
        connection.recv(1)


# What the statements can use. Their connections stay open in it, as they do in a pool.
SCOPE: dict[str, object] = {"os": os, "pg": pg, "resp": resp, "web": web}
SCOPE.update({helper.__name__: helper for helper in [attempt, first_row, ask_for_tls]})


def run(_: web.Message) -> tuple[int, str]:
    try:
        exec(os.environ["CODE"], SCOPE)
    except pg.SqlError:
        return 409, ""
    return 200, ""


web.serve({"/run": run})
