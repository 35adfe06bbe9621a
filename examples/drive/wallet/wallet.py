"""A wallet service: `POST /deposit` with `{"wallet": "ada", "amount": 10}` pays into a wallet.

It needs psycopg 3, and the address of PostgreSQL in DATABASE_URL.
"""

import argparse
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("port", type=int)
parser.add_argument("--fix", choices=["false", "true"], default="false")
options = parser.parse_args()

DATABASE_URL = os.environ["DATABASE_URL"]
INSERT_FIRST = options.fix == "true"


def deposit(name: str, amount: int) -> None:
    with psycopg.connect(DATABASE_URL) as db:  # One transaction.
        if INSERT_FIRST:
            db.execute("INSERT INTO wallets (name, balance) VALUES (%s, 0) ON CONFLICT DO NOTHING", [name])
        # The bug: without a row, this locks nothing.
        row = db.execute("SELECT balance FROM wallets WHERE name = %s FOR UPDATE", [name]).fetchone()
        db.execute(
            "INSERT INTO wallets (name, balance) VALUES (%s, %s)"
            " ON CONFLICT (name) DO UPDATE SET balance = excluded.balance",
            [name, (row[0] if row else 0) + amount],
        )


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        if self.path != "/deposit":
            self.send_error(404)
            return
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        deposit(request["wallet"], request["amount"])
        self.send_response(204)
        self.end_headers()


with psycopg.connect(DATABASE_URL) as db:
    db.execute("CREATE TABLE IF NOT EXISTS wallets (name text PRIMARY KEY, balance int NOT NULL)")
ThreadingHTTPServer(("127.0.0.1", options.port), Handler).serve_forever()
