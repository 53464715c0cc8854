"""A set as a stream of NATS JetStream: `add` publishes a number and awaits its acknowledgement, `read` fetches all messages.

`nats.py found NODE` makes the stream, once the servers run.
"""

import base64
import itertools
import json
import os
import socket
import sys
import time

STREAM = {"name": "all", "subjects": ["all"], "num_replicas": 3}
NO_MESSAGE, NO_STREAM = 10037, 10059
REQUESTS = itertools.count()


def connected(address):
    host, port = address.split(":")
    wire = socket.create_connection((host, int(port))).makefile("rwb")
    wire.readline()
    wire.write(b'CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\n')
    wire.inbox = os.urandom(8).hex()
    wire.write(f"SUB {wire.inbox}.* 1\r\n".encode())
    return wire


def ask(wire, subject, bodies):
    """Sends all requests at once. Returns their answers in the same order: an empty one says that nobody took the request."""
    # Two servers may answer one request: the second answer must not be taken for that to the next.
    numbers = [next(REQUESTS) for _ in bodies]
    for number, body in zip(numbers, bodies):
        wire.write(f"PUB {subject} {wire.inbox}.{number} {len(body)}\r\n{body}\r\n".encode())
    wire.flush()
    answers = {}
    while len(answers) < len(bodies):
        words = wire.readline().split()
        if not words:
            raise ConnectionError("the connection was closed")
        if words[0] == b"PING":
            wire.write(b"PONG\r\n")
            wire.flush()
        elif words[0] in (b"MSG", b"HMSG"):
            body = wire.read(int(words[-1]) + 2)
            if (number := int(words[1].split(b".")[1])) >= numbers[0]:
                answers[number] = json.loads(body) if words[0] == b"MSG" else {}
    return [answers[number] for number in numbers]


def add(wire, value):
    [taken] = ask(wire, "all", [str(value)])
    if "seq" in taken and "error" not in taken:
        return {"type": "ok"}
    if taken:
        return {"type": "info", "error": str(taken)}
    return {"type": "fail", "error": "nobody leads the stream"}


def found(address):
    if os.fork():
        sys.exit()
    socket.setdefaulttimeout(1)
    answer = {}
    while "config" not in answer:
        time.sleep(0.5)
        try:
            [answer] = ask(connected(address), "$JS.API.STREAM.CREATE.all", [json.dumps(STREAM)])
        except OSError as error:
            print(error, flush=True)
    sys.exit()


def read(wire):
    [about] = ask(wire, "$JS.API.STREAM.INFO.all", [""])
    if about.get("error", {}).get("err_code") == NO_STREAM:
        return {"type": "ok", "value": []}
    # A stream without a leader is described by any of its replicas, which may be behind.
    if "state" not in about or not about.get("cluster", {}).get("leader"):
        return {"type": "fail", "error": str(about)}
    numbers = range(max(about["state"]["first_seq"], 1), about["state"]["last_seq"] + 1)
    messages = ask(wire, "$JS.API.STREAM.MSG.GET.all", [json.dumps({"seq": number}) for number in numbers])
    failed = [one for one in messages if "message" not in one and one.get("error", {}).get("err_code") != NO_MESSAGE]
    if failed:
        return {"type": "fail", "error": str(failed[0])}
    return {"type": "ok", "value": [int(base64.b64decode(one["message"]["data"])) for one in messages if "message" in one]}


if sys.argv[1:2] == ["found"]:
    found(sys.argv[2])
# Less than the deadline: a client that misses it is killed.
socket.setdefaulttimeout(0.8)
wires = {}
for line in sys.stdin:
    asked = json.loads(line)
    address = asked["address"]
    try:
        wires[address] = wires.get(address) or connected(address)
        answer = read(wires[address]) if asked["f"] == "read" else add(wires[address], asked["value"])
    except OSError as error:
        answer = {"type": "info" if wires.pop(address, None) else "fail", "error": str(error)}
    print(json.dumps(answer), flush=True)
