"""Fails in the way that its variant names. It has a child in its group, and one in a session of its own."""

import os
import socket
import struct
import sys
import time

from web import VARIANT, Message, connect, post, serve

SERVICE = os.environ["SERVICE"]
FOREVER_S = 600

# What is sent to the service in place of a request.
BYTES = {
    "rubbish": b"\x01\x02 hello there\r\n\r\n",
    "handshake": b"\x16\x03\x01\x00\x05hello",
    "ssl_request": struct.pack("!ii", 8, 80877103),
}


def start_child(has_own_session: bool) -> int:
    return os.posix_spawnp("sleep", ["sleep", str(FOREVER_S)], os.environ, setsid=has_own_session)


def go(_: Message) -> tuple[int, str]:
    print("at work", flush=True)
    if VARIANT == "dies_in_a_run":
        os._exit(7)
    if VARIANT in BYTES:
        with connect(SERVICE) as connection:
            connection.sendall(BYTES[VARIANT])
            connection.recv(1)
    if VARIANT:
        time.sleep(FOREVER_S)
    post(SERVICE, "/ask")
    return 200, ""


with open("pids", "a") as pids:
    pids.write(f"{os.getpid()} {start_child(False)} {start_child(True)}\n")
print("starting", flush=True)
if VARIANT == "dies_at_once":
    sys.exit("no configuration")
if VARIANT == "never_listens":
    time.sleep(FOREVER_S)
if VARIANT == "speaks_no_http":
    client = socket.create_server(("127.0.0.1", int(sys.argv[1]))).accept()[0]
    client.sendall(b"220 mail is ready\r\n")
    time.sleep(FOREVER_S)
serve({"/go": go})
