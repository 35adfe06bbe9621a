"""Programs whose traffic is easy to misread. Each route is one of them."""

import os
import threading
import time

import pg
import resp
from web import Message, post, serve


def redeem(_: Message) -> tuple[int, str]:
    """Only the request that deletes the coupon succeeds. It commits in either case."""
    db = pg.Connection()
    db.query("BEGIN")
    is_deleted = db.query("SELECT n FROM items") and db.query("DELETE FROM items RETURNING n")
    db.query("COMMIT")
    return 200 if is_deleted else 409, ""


def take(_: Message) -> tuple[int, str]:
    """Like `redeem`, without a transaction."""
    db = pg.Connection()
    is_deleted = db.query("SELECT n FROM items") and db.query("DELETE FROM items RETURNING n")
    return 200 if is_deleted else 409, ""


def snapshot(_: Message) -> tuple[int, str]:
    db = pg.Connection()
    db.query("BEGIN ISOLATION LEVEL REPEATABLE READ")
    db.query("SELECT set_config('app.tenant', 'a', true)")
    db.query("SELECT n FROM items")
    db.query("UPDATE items SET n = n + 1")
    db.query("COMMIT")
    return 200, ""


def prefix(_: Message) -> tuple[int, str]:
    pg.Connection().query("UPDATE public.items SET n = 1")
    return 200, ""


def transaction(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    for command in ["MULTI"], ["INCR", "name"], ["EXEC"]:
        redis.call(*command)
    return 200, ""


def read(_: Message) -> tuple[int, str]:
    resp.Connection().call("LRANGE", "names", "0", "-1")
    return 200, ""


def bearer(_: Message) -> tuple[int, str]:
    post(os.environ["API"], "/orders", authorization="Bearer 7")
    return 200, ""


def pop(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    while not redis.call("BRPOP", "jobs", "0.3"):
        pass
    return 200, ""


def push(_: Message) -> tuple[int, str]:
    redis = resp.Connection()
    redis.call("INCR", "orders")
    time.sleep(0.8)
    redis.call("LPUSH", "jobs", "a")
    return 200, ""


def held(_: Message) -> tuple[int, str]:
    """The last command waits for the SET, and not for the poll."""
    poller, saver, reader = resp.Connection(), resp.Connection(), resp.Connection()
    threading.Thread(target=poller.call, args=["BRPOP", "jobs", "30"], daemon=True).start()
    saving = threading.Thread(target=saver.call, args=["SET", "saved", "1"])
    saving.start()
    reader.call("GET", "first")
    saving.join()
    reader.call("GET", "second")
    return 200, ""


serve(
    {
        f"/{it.__name__}": it
        for it in [redeem, take, snapshot, prefix, transaction, read, bearer, pop, push, held]
    }
)
