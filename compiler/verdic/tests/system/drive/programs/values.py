"""Requires that a text reaches it unchanged by each way, and passes it on to each service."""

import json
import os
import sys
from urllib.parse import parse_qs, urlencode

import pg
import resp
from web import Message, post, serve

TEXT = sys.argv[2]
db = pg.Connection()
redis = resp.Connection()


def store(request: Message) -> tuple[int, str]:
    query = parse_qs(request.head[1].split("?")[1], keep_blank_values=True)
    body = json.loads(request.body)
    copies = [*sys.argv[3:], os.environ["TEXT"], *query["text"], body["bare"], body["quoted"]]
    assert copies == [TEXT] * 6, copies
    db.pipeline([("INSERT INTO notes (body) VALUES ($1)", [TEXT])])
    redis.call("RPUSH", "notes", TEXT)
    form = {"content-type": "application/x-www-form-urlencoded"}
    echo = post(os.environ["ECHO"], "/echo", urlencode({"text": TEXT}), **form)
    return 200, json.dumps({"stored": json.loads(echo.body)["text"]})


serve({"/store": store})
