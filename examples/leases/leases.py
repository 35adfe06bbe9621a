"""A server that lends one resource to one client at a time, and three clients that compete for it.

It logs to standard output. With `--bug`, a lease that follows an expired one gets the same fencing token.
"""

import logging
import random
import sys

LEASE_TICKS = 4


class Server:
    def __init__(self, has_bug: bool) -> None:
        self.has_bug = has_bug
        self.holder: str | None = None
        self.expires_at = 0
        self.token = 0

    def acquire(self, client: str, now: int) -> None:
        logging.info("acquire client=%s", client)
        has_expired = self.holder is not None and now >= self.expires_at
        if self.holder is not None and not has_expired:
            logging.info("busy")
            return

        if not (has_expired and self.has_bug):
            self.token += 1
        self.holder = client
        self.expires_at = now + LEASE_TICKS
        logging.info("granted token=%d", self.token)

    def release(self, client: str) -> None:
        logging.info("release client=%s", client)
        if self.holder == client:
            self.holder = None


logging.basicConfig(stream=sys.stdout, level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
logging.info("starting")
server = Server(has_bug="--bug" in sys.argv)
chance = random.Random(1)
for tick in range(200):
    name = chance.choice(["ada", "bob", "eve"])
    if chance.random() < 0.6:
        server.acquire(name, tick)
    else:
        server.release(name)
