"""Pays 10 into a wallet, through the driver that the variant names."""

import asyncio
import os
from collections.abc import Callable
from contextlib import nullcontext
from typing import Any

from web import VARIANT, Message, serve

URL = os.environ["DATABASE_URL"]
INSERT = "INSERT INTO wallets (name, balance) VALUES (%s, %s) ON CONFLICT (name) DO "
OPEN = INSERT + "NOTHING"
READ = "SELECT balance FROM wallets WHERE name = %s FOR UPDATE"
WRITE = INSERT + "UPDATE SET balance = excluded.balance"

Deposit = Callable[[], None]


def run_statements(execute: Callable[..., Any]) -> None:
    execute(OPEN, ("wallet", 0))
    [balance] = execute(READ, ("wallet",)).fetchone()
    execute(WRITE, ("wallet", balance + 10))


def with_psycopg() -> Deposit:
    """It prepares a statement at its fifth use."""
    import psycopg

    connection = psycopg.connect(URL)

    def deposit() -> None:
        with connection.pipeline() if VARIANT == "pipeline" else nullcontext(), connection.transaction():
            run_statements(connection.execute)

    return deposit


def with_sqlalchemy() -> Deposit:
    """psycopg2 sends plain text, and the pool pings."""
    import sqlalchemy

    engine = sqlalchemy.create_engine(URL.replace(":", "+psycopg2:", 1), pool_pre_ping=True)

    def deposit() -> None:
        with engine.begin() as connection:
            run_statements(connection.exec_driver_sql)

    return deposit


def with_asyncpg() -> Deposit:
    """It prepares each statement, and its values are binary."""
    import asyncpg

    loop = asyncio.new_event_loop()
    pool = loop.run_until_complete(asyncpg.create_pool(URL, min_size=3, loop=loop))

    async def deposit() -> None:
        async with pool.acquire() as connection, connection.transaction():
            await connection.execute(OPEN % ("$1", "$2"), "wallet", 0)
            balance = await connection.fetchval(READ % "$1", "wallet")
            await connection.execute(WRITE % ("$1", "$2"), "wallet", balance + 10)

    return lambda: loop.run_until_complete(deposit())


DRIVERS = {
    "psycopg": with_psycopg,
    "pipeline": with_psycopg,
    "sqlalchemy": with_sqlalchemy,
    "asyncpg": with_asyncpg,
}
make_deposit = DRIVERS[VARIANT]()


def pay(_: Message) -> tuple[int, str]:
    make_deposit()
    return 200, ""


serve({"/pay": pay})
