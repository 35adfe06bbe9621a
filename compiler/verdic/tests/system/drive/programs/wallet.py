"""Pays 10 into a wallet. The variants use the protocol in different ways, or have a mistake."""

import sys

from pg import Connection, Rows, SqlError
from web import VARIANT, Message, serve

OPENS, ISOLATION = sys.argv[2] == "true", sys.argv[3]
IS_REPEATABLE = ISOLATION == "RepeatableRead" or VARIANT == "isolation"

BEGIN = "BEGIN ISOLATION LEVEL REPEATABLE READ" if IS_REPEATABLE else "BEGIN"
INSERT = "INSERT INTO wallets (name, balance) VALUES ($1, $2) ON CONFLICT (name) DO "
READ = "SELECT balance FROM wallets WHERE name = $1" + ("" if VARIANT == "unlocked" else " FOR UPDATE")
WRITE = INSERT + "UPDATE SET balance = excluded.balance"

db = Connection()


def run(sql: str, values: list[str]) -> Rows:
    if VARIANT == "simple":
        for number, value in enumerate(values, 1):
            sql = sql.replace(f"${number}", f"'{value}'")
        return db.query(sql)
    return db.prepared(sql, values) if VARIANT == "prepared" else db.pipeline([(sql, values)])


def paid_in(rows: Rows) -> list[str]:
    return ["w", str(int(rows[0][0]) + 10 if rows else 10)]


def transact() -> None:
    if VARIANT == "pipeline":
        rows = db.pipeline([(BEGIN, []), (READ, ["w"])])
        db.pipeline([(WRITE, paid_in(rows)), ("COMMIT", [])])
        return
    db.query(BEGIN)
    if VARIANT == "unmapped":
        db.query("SELECT pg_advisory_xact_lock(1)")
    rows = run(READ, ["w"])
    if VARIANT == "outside":
        Connection().pipeline([(WRITE, paid_in(rows))])
    else:
        run(WRITE, paid_in(rows))
    db.query("COMMIT")


def pay(_: Message) -> tuple[int, str]:
    if OPENS:
        run(INSERT + "NOTHING", ["w", "0"])
    try:
        transact()
    except SqlError:
        db.query("ROLLBACK")
        return 409, ""
    return 200, ""


serve({"/pay": pay})
