"""Two transactions that each insert a row and commit. The variants begin and end them in different ways."""

import struct
from contextlib import suppress

from pg import Connection, SqlError, message, parse
from web import VARIANT, Message, serve

INSERT = "INSERT INTO t VALUES (7)"
SCRIPTS = {
    "chain": ["BEGIN", INSERT, "COMMIT AND CHAIN", INSERT, "COMMIT AND NO CHAIN", "COMMIT"],
    "joined": [f"BEGIN; {INSERT}", "COMMIT; BEGIN", INSERT, "COMMIT"],
    "nested": ["BEGIN", INSERT, "BEGIN", "COMMIT"] * 2,
    "savepoint": ["BEGIN", INSERT, "SAVEPOINT a", "SELECT 1 / 0; ROLLBACK", "ROLLBACK TO a", "COMMIT"] * 2,
    "unbegun": ["BEGIN READ ONLY; bad", "BEGIN", INSERT, "COMMIT"] * 2,
    "two-phase": ["BEGIN READ ONLY", "bad", "PREPARE TRANSACTION 'a'", "BEGIN", INSERT, "COMMIT"] * 2,
    "procedure": ["CALL pg_temp.p()", "BEGIN", INSERT, "COMMIT"] * 2,
    "swallowed": ["BEGIN", INSERT, "SELECT 1 / 0", "COMMIT"] * 2,
}

db = Connection()
db.query("CREATE DOMAIN pg_temp.size AS float8; CREATE DOMAIN pg_temp.width AS pg_temp.size")
db.query("CREATE TEMP TABLE t (n pg_temp.width)")
db.query("CREATE PROCEDURE pg_temp.p() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'")


def insert_with_cached_types() -> None:
    statement = parse("INSERT INTO t VALUES ($1)")
    db.exchange(statement + message(b"D", b"S\0") + message(b"S"))
    bind = message(b"B", struct.pack("!xxhhhidh", 1, 1, 1, 8, 7.0, 0))
    for _ in range(2):
        db.query("BEGIN")
        db.exchange(statement + bind + message(b"E", bytes(5)) + message(b"S"))
        db.query("COMMIT")


def work(_: Message) -> tuple[int, str]:
    if VARIANT == "described":
        insert_with_cached_types()
    for sql in SCRIPTS.get(VARIANT, []):
        with suppress(SqlError):
            db.query(sql)
    return 200, ""


serve({"/work": work})
