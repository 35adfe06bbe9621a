"""A worker that serves no HTTP. It sends a mail for each job."""

import os
import signal
import sys
import time

from resp import Connection
from web import VARIANT, post


def work(job: str) -> None:
    for _ in range(2 if VARIANT == "twice" else 1):
        post(os.environ["MAIL"], "/send", job)


if sys.argv[1] == "polls":
    redis = Connection()
    while True:
        for job in redis.call("LPOP", "jobs"):
            work(job)
elif VARIANT == "silent":
    signal.pause()
else:
    work("1")
    time.sleep(0.01)
    if VARIANT != "quits":
        work("2")
