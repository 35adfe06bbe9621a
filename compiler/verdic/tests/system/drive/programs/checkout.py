"""A shop that charges a card, and tries once more if its connection is lost."""

import os
import select

from web import VARIANT, Message, post, receive, send, serve

BANK = os.environ["BANK"]
orders = 0


def new_key() -> str:
    return os.urandom(8).hex()


def charge(key: str) -> int:
    key = {"new_keys": new_key(), "one_key": "k"}.get(VARIANT, key)
    headers = {} if VARIANT == "keyless" else {"key": key}
    path = "/charges/again" if VARIANT == "chatty" and orders > 1 else "/charges"
    connection = send(BANK, path, "amount=700", **headers)
    # In place of a clock, the test says when the time is over.
    while not select.select([connection], [], [], 0.05)[0]:
        if os.path.exists("time_is_over"):
            connection.close()
            return 502
    return int(receive(connection).head[1])


def buy(_: Message) -> tuple[int, str]:
    global orders
    orders += 1
    if VARIANT == "remembers" and orders > 1:
        return 502, "sold out"
    if VARIANT == "chatty":
        post(BANK, "/audit")
    key = new_key()
    for _attempt in range(2):
        try:
            return charge(key), ""
        except ConnectionResetError:
            pass
    return 502, ""


serve({"/buy": buy})
