"""Flask and redis-py: takes the next seat under a lock that can expire."""

import os

import flask
import redis

app = flask.Flask(__name__)
cache = redis.Redis.from_url(os.environ["REDIS_URL"])


@app.post("/seats")
def take_seat() -> dict[str, int]:
    with cache.lock("lock", timeout=60, sleep=0.01):
        seat = int(cache.get("taken") or 0) + 1
        cache.set("taken", seat)
    return {"seat": seat}
