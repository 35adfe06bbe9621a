"""Runs one transaction for each request, each in its own thread and on its own connection."""

from pg import Connection
from web import Message, serve


def read(_: Message) -> tuple[int, str]:
    db = Connection()
    for sql in ["BEGIN READ WRITE", "SELECT 7", "COMMIT"]:
        db.query(sql)
    return 200, ""


serve({"/read": read})
