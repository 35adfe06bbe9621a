"""The least server around the package `limits`."""

import os

from limits import parse, storage, strategies

from web import Message, serve

redis = storage.RedisStorage(os.environ["REDIS_URL"])
limiter = strategies.FixedWindowRateLimiter(redis)


def hit(_: Message) -> tuple[int, str]:
    return 200 if limiter.hit(parse("1/hour"), "user") else 429, ""


serve({"/hit": hit})
