"""A stock with one item, and a shop that asks it."""

import os

from web import VARIANT, Message, post, serve

items = 1


def take(_: Message) -> tuple[int, str]:
    global items
    if items == 0 and VARIANT != "oversells":
        return 409, ""
    items -= 1
    return 200, ""


def refill(_: Message) -> tuple[int, str]:
    global items
    items = 1
    return 200, ""


def count(_: Message) -> tuple[int, str]:
    return 200, str(items)


def order(_: Message) -> tuple[int, str]:
    try:
        return int(post(os.environ["STOCK"], "/take").head[1]), ""
    except ConnectionResetError:
        return 502, ""


serve({"/take": take, "/refill": refill, "/count": count, "/order": order})
