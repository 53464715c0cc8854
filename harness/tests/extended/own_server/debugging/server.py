"""A set that forgets its elements in a crash, unless DURABLE is set. `GET /ticks` counts the idle periods of 100 ms."""

import json
import os
import select
import socket

elements, ticks = [], 0
if os.environ.get("DURABLE") and os.path.exists("elements.txt"):
    elements = [int(line) for line in open("elements.txt")]


def respond(path):
    if path == "/ticks":
        return ticks
    if path.startswith("/add/"):
        if len(elements) == int(os.environ.get("CRASH_AFTER", -1)) and not os.path.exists("crashed"):
            open("crashed", "w").close()
            raise KeyError("too many elements")
        elements.append(int(path[5:]))
        with open("elements.txt", "a") as file:
            print(elements[-1], file=file)
        if "LOG_PREFIX" in os.environ:
            print(os.environ["LOG_PREFIX"], elements[-1], flush=True)
    return elements


listener, connections = socket.create_server(("", 80)), []
while True:
    ready_sockets = select.select([listener] + connections, [], [], 0.1)[0]
    ticks += not ready_sockets
    for ready in ready_sockets:
        if ready is listener:
            connections.append(listener.accept()[0])
            continue
        try:
            path = ready.recv(4096).decode().split()[1]
        except (IndexError, OSError):
            connections.remove(ready)
            continue
        body = json.dumps(respond(path))
        ready.send(f"HTTP/1.1 200 OK\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())
