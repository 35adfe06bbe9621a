"""Takes the locks of PostgreSQL that the arguments name."""

import sys

from pg import Connection, SqlError
from web import VARIANT, Message, serve

db = Connection()


def take_turn(_: Message) -> tuple[int, str]:
    mode = "_shared" if VARIANT == "shared" else ""
    db.query(f"SELECT pg_advisory_lock{mode}(1)")
    db.query(f"SELECT pg_advisory_unlock{mode}(1)")
    return 200, ""


def take_both(_: Message) -> tuple[int, str]:
    first = int(sys.argv[2])
    db.query("BEGIN")
    try:
        for key in [first, 1 - first]:
            db.query(f"SELECT pg_advisory_xact_lock({key})")
    except SqlError:
        db.query("ROLLBACK")
        return 409, ""
    db.query("COMMIT")
    return 200, ""


serve({"/turn": take_turn, "/both": take_both})
