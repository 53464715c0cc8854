"""Quorum queues of RabbitMQ over AMQP 0-9-1, with confirms. `rabbitmq.py found NODE…` declares them, once all nodes run."""

import json
import os
import socket
import struct
import sys
import time

METHOD, HEADER, BODY = 1, 2, 3
# Methods, by the numbers of their classes and their own.
START_OK, TUNE_OK, OPEN, CLOSE = (10, 11), (10, 31), (10, 40), (10, 50)
OPEN_CHANNEL, CLOSE_CHANNEL, DECLARE, CONFIRM = (20, 10), (20, 40), (50, 10), (85, 10)
PUBLISH, GET, GET_OK, ACK = (60, 40), (60, 70), (60, 71), (60, 80)


def short(text):
    return bytes([len(text)]) + text.encode()


def long(data):
    return struct.pack(">I", len(data)) + data


class Wire:
    def __init__(self, address):
        host, port = address.split(":")
        self.file = socket.create_connection((host, int(port)), timeout=2).makefile("rwb")
        self.file.write(b"AMQP\0\0\x09\x01")
        self.answer()
        self.ask(START_OK, long(b"") + short("PLAIN") + long(b"\0guest\0guest") + short("en_US"))
        self.send(TUNE_OK, struct.pack(">HIH", 1, 131072, 0))
        self.ask(OPEN, short("/") + b"\0\0")
        self.ask(OPEN_CHANNEL, b"\0")
        self.ask(CONFIRM, b"\0")

    def write(self, kind, payload, channel=1):
        self.file.write(struct.pack(">BH", kind, channel) + long(payload) + b"\xce")

    def send(self, method, arguments):
        self.write(METHOD, struct.pack(">HH", *method) + arguments, channel=int(method[0] != OPEN[0]))

    def read(self):
        self.file.flush()
        head = self.file.read(7)
        size = int.from_bytes(head[3:], "big")
        payload = self.file.read(size + 1)
        if len(payload) <= size:
            raise ConnectionError("the connection was closed")
        return payload[:size]

    def answer(self):
        payload = self.read()
        method = struct.unpack_from(">HH", payload)
        if method in (CLOSE, CLOSE_CHANNEL):
            raise ConnectionError(payload[7:-4].decode(errors="replace"))
        return method, payload[4:]

    def ask(self, method, arguments):
        self.send(method, arguments)
        return self.answer()


def enqueue(wire, queue, value):
    """Mandatory and persistent: a message that reaches no queue comes back before its confirm."""
    body = str(value).encode()
    wire.send(PUBLISH, b"\0\0" + short("") + short(queue) + b"\1")
    wire.write(HEADER, struct.pack(">HHQHB", PUBLISH[0], 0, len(body), 0x1000, 2))
    wire.write(BODY, body)
    if wire.answer()[0] != ACK:
        raise ConnectionError("the message was not confirmed")


def dequeue(wire, queue):
    """The server forgets a message as it hands it out: one that a connection held would hide from a drain, and look lost."""
    if wire.ask(GET, b"\0\0" + short(queue) + b"\1")[0] != GET_OK:
        return None
    wire.read()
    return int(wire.read())


def found(addresses):
    os.write(os.open(".erlang.cookie", os.O_CREAT | os.O_WRONLY, 0o400), b"netsplit")
    if os.fork():
        sys.exit()
    while True:
        time.sleep(1)
        try:
            wire, *_ = map(Wire, addresses)
            for queue in ("q0", "q1"):
                wire.ask(DECLARE, b"\0\0" + short(queue) + b"\2" + long(short("x-queue-type") + b"S" + long(b"quorum")))
            # A loss of power is to meet a cluster whose files are on the disk, as they are after its first minute.
            time.sleep(2)
            os.sync()
            sys.exit()
        except OSError:
            continue


def done(wire, asked):
    if asked["f"] == "enqueue":
        return enqueue(wire, asked["key"], asked["value"])
    if asked["f"] == "dequeue":
        return dequeue(wire, asked["key"])
    return list(iter(lambda: dequeue(wire, asked["key"]), None))


if sys.argv[1:2] == ["found"]:
    found(sys.argv[2:])
wires = {}
for line in sys.stdin:
    asked = json.loads(line)
    address = asked["address"]
    if asked["f"] == "drain":
        # On a connection that a fault has ended nobody would know what it took.
        wires.clear()
    try:
        wires[address] = wires.get(address) or Wire(address)
        answer = {"type": "ok", "value": done(wires[address], asked)}
    except OSError as error:
        answer = {"type": "info" if wires.pop(address, None) else "fail", "error": str(error)}
    print(json.dumps(answer), flush=True)
