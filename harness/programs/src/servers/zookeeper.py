"""Registers as nodes of ZooKeeper. The argument says what comes before each read: `sync`, a `write`, or nothing (`plain`)."""

import json
import socket
import struct
import sys

# Kinds of requests, and errors, as ZooKeeper's protocol numbers them.
CREATE, GET, SET, SYNC = 1, 4, 5, 9
NO_NODE, NODE_EXISTS = -101, -110


def text(value):
    return struct.pack(">i", len(value)) + value.encode()


def exchange(wire, message):
    wire.write(struct.pack(">i", len(message)) + message)
    wire.flush()
    size = wire.read(4)
    if len(size) < 4:
        raise ConnectionError("the connection was closed")
    return wire.read(struct.unpack(">i", size)[0])


def connected(address):
    host, port = address.split(":")
    wire = socket.create_connection((host, int(port))).makefile("rwb")
    exchange(wire, struct.pack(">iqiqi16s", 0, 0, 10000, 0, 16, b""))
    return wire


def ask(wire, kind, body):
    """The error, 0 if there is none, and what was answered."""
    answer = exchange(wire, struct.pack(">ii", 1, kind) + body)
    return struct.unpack_from(">i", answer, 12)[0], answer[16:]


def read(wire, path):
    if sys.argv[1] != "plain":
        before = (SYNC, path) if sys.argv[1] == "sync" else (SET, text("/") + text("") + struct.pack(">i", -1))
        error, _ = ask(wire, *before)
        if error:
            return {"type": "fail", "error": f"{sys.argv[1]}: {error}"}
    error, data = ask(wire, GET, path + b"\0")
    if error:
        return {"type": "ok"} if error == NO_NODE else {"type": "fail", "error": str(error)}
    return {"type": "ok", "value": int(data[4 : 4 + struct.unpack_from(">i", data)[0]])}


def write(wire, path, value):
    change = path + text(str(value)) + struct.pack(">i", -1)
    anybody = struct.pack(">ii", 1, 31) + text("world") + text("anyone")
    error, _ = ask(wire, SET, change)
    if error == NO_NODE:
        error, _ = ask(wire, CREATE, path + text(str(value)) + anybody + struct.pack(">i", 0))
    if error == NODE_EXISTS:
        error, _ = ask(wire, SET, change)
    return {"type": "info", "error": str(error)} if error else {"type": "ok"}


# Less than the deadline: a client that misses it is killed.
socket.setdefaulttimeout(0.8)
wires = {}
for line in sys.stdin:
    asked = json.loads(line)
    address, path = asked["address"], text("/" + asked["key"])
    try:
        wires[address] = wires.get(address) or connected(address)
        answer = read(wires[address], path) if asked["f"] == "read" else write(wires[address], path, asked["value"])
    except OSError as error:
        answer = {"type": "info" if wires.pop(address, None) else "fail", "error": str(error)}
    print(json.dumps(answer), flush=True)
