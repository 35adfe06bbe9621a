"""Flask and requests: an order asks the stock service, and then takes the item."""

import os

import flask
import requests

HAT = f"{os.environ['STOCK']}/items/hat"

app = flask.Flask(__name__)


@app.post("/order")
def order() -> tuple[str, int]:
    if requests.get(HAT).json()["left"] > 0 and requests.post(f"{HAT}/take").ok:
        return "sold", 201
    return "sold out", 409
