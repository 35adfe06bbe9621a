"""Places an order with every kind of generated value. Two sequences and some constants all begin at 1."""

import json
import os
import uuid
from datetime import datetime

import pg
import resp
from web import Message, post, serve

PRELUDE = "local unused = 'a long script' " * 60


def order(_: Message) -> tuple[int, str]:
    key = str(uuid.uuid4())
    insert = "INSERT INTO orders (key, user_id, at) VALUES ($1, 1, $2) RETURNING id"
    [[order_id]] = db.prepared(insert, [key, str(datetime.now())])
    db.query(f"INSERT INTO items (order_id, n) VALUES ({order_id}, 1) RETURNING id")
    db.query(f"UPDATE orders SET user_id = 1 WHERE id = {order_id}")

    [ticket] = cache.call("INCR", "tickets")
    cache.call("EVAL", PRELUDE + "return redis.call('SET', KEYS[1], ARGV[1])", "1", f"ticket:{ticket}", key)
    cache.call("EVAL", PRELUDE + "return redis.call('DEL', KEYS[1])", "1", f"ticket:{ticket}", key)

    post(os.environ["MAIL"], f"/orders/{order_id}", json.dumps({"text": 'Dear {name}, "thanks"'}))
    return 200, json.dumps({"order": int(order_id)})


db = pg.Connection()
db.query("CREATE TABLE IF NOT EXISTS orders (id serial, key uuid, user_id int, at timestamp)")
db.query("CREATE TABLE IF NOT EXISTS items (id serial, order_id int, n int)")
cache = resp.Connection()
serve({"/order": order})
