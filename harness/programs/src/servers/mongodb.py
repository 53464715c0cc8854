"""A set, or registers, in a collection of MongoDB: `mongodb.py WRITE-CONCERN READ-CONCERN`. `mongodb.py found NODE…` makes a replica set, once they run.

Writes and linearizable reads go to the primary, other reads to the node that is named.
"""

import json
import os
import socket
import struct
import sys
import time

ALREADY_FOUNDED = 23
# A failover within seconds. With the usual heartbeat of two seconds, each new primary would step down before it has heard of a majority.
SETTINGS = {"electionTimeoutMillis": 1500, "heartbeatIntervalMillis": 500, "catchUpTimeoutMillis": 500}
NUMBERS = {1: "<d", 8: "<?", 9: "<q", 16: "<i", 17: "<Q", 18: "<q"}


def to_bson(fields):
    """A document of texts, numbers, truth values, lists and documents."""
    whole = b""
    for name, value in fields.items():
        if isinstance(value, bool):
            kind, data = 8, bytes([value])
        elif isinstance(value, int):
            kind, data = 18, struct.pack("<q", value)
        elif isinstance(value, str):
            kind, data = 2, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
        elif isinstance(value, dict):
            kind, data = 3, to_bson(value)
        else:
            kind, data = 4, to_bson({str(at): item for at, item in enumerate(value)})
        whole += bytes([kind]) + name.encode() + b"\0" + data
    return struct.pack("<i", len(whole) + 5) + whole + b"\0"


def from_bson(data):
    """Values of other kinds, such as times and identifiers, are left out."""
    fields, at = {}, 4
    while data[at]:
        kind, name_ends = data[at], data.index(b"\0", at + 1)
        name, at = data[at + 1 : name_ends].decode(), name_ends + 1
        length = struct.unpack_from("<i", data + b"\0\0\0\0", at)[0]
        if kind in NUMBERS:
            size = struct.calcsize(NUMBERS[kind])
            fields[name] = struct.unpack_from(NUMBERS[kind], data, at)[0]
        elif kind == 2:
            size = 4 + length
            fields[name] = data[at + 4 : at + size - 1].decode()
        elif kind in (3, 4):
            size = length
            inside = from_bson(data[at : at + size])
            fields[name] = inside if kind == 3 else list(inside.values())
        else:
            size = {5: 5 + length, 7: 12, 10: 0}[kind]
        at += size
    return fields


def ask(wires, address, command):
    try:
        if address not in wires:
            host, port = address.split(":")
            wires[address] = socket.create_connection((host, int(port))).makefile("rwb")
        body = to_bson(command)
        wires[address].write(struct.pack("<iiiiib", len(body) + 21, 1, 0, 2013, 0, 0) + body)
        wires[address].flush()
        head = wires[address].read(16)
        if len(head) < 16:
            raise ConnectionError("the connection was closed")
        return from_bson(wires[address].read(struct.unpack_from("<i", head)[0] - 16)[5:])
    except OSError:
        wires.pop(address, None)
        raise


def found(addresses):
    members = [{"_id": number, "host": address} for number, address in enumerate(addresses)]
    replica_set = {"_id": "all", "members": members, "settings": SETTINGS}
    if os.fork():
        sys.exit()
    answer = {}
    while not answer.get("ok") and answer.get("code") != ALREADY_FOUNDED:
        time.sleep(0.5)
        try:
            answer = ask({}, addresses[0], {"replSetInitiate": replica_set, "$db": "admin"})
        except OSError as error:
            print(error, flush=True)
    sys.exit()


def ask_primary(wires, address, command):
    """Asks whom the node takes for the primary; `None` if it knows of none."""
    primary = ask(wires, address, {"hello": 1, "$db": "admin"}).get("primary")
    return primary and ask(wires, primary, command) | {"node": primary}


def read(wires, address, key, concern):
    wanted = {"_id": key} if key else {}
    command = {"find": "all", "filter": wanted, "batchSize": 1000000, "readConcern": {"level": concern}, "$db": "test"}
    if concern == "linearizable":
        answer = ask_primary(wires, address, command)
    else:
        answer = ask(wires, address, command | {"$readPreference": {"mode": "primaryPreferred"}})
    if not answer or not answer["ok"]:
        return {"type": "fail", "error": answer["errmsg"] if answer else "no primary"}
    values = [document["value"] for document in answer["cursor"]["firstBatch"]]
    return {"type": "ok", "value": next(iter(values), None) if key else values, "node": answer.get("node")}


def write(wires, address, key, value, concern):
    concern = {"w": int(concern) if concern.isdigit() else concern}
    update = {"q": {"_id": key or value}, "u": {"value": value}, "upsert": True}
    answer = ask_primary(wires, address, {"update": "all", "updates": [update], "writeConcern": concern, "$db": "test"})
    if not answer:
        return {"type": "fail", "error": "no primary"}
    wrong = answer.get("errmsg") or answer.get("writeErrors") or answer.get("writeConcernError")
    return ({"type": "info", "error": str(wrong)} if wrong else {"type": "ok"}) | {"node": answer["node"]}


if sys.argv[1] == "found":
    found(sys.argv[2:])
write_concern, read_concern = sys.argv[1:]
# Less than the deadline: a client that misses it is killed.
socket.setdefaulttimeout(0.8)
wires = {}
for line in sys.stdin:
    asked = json.loads(line)
    address = asked["address"]
    try:
        if asked["f"] == "read":
            answer = read(wires, address, asked.get("key"), read_concern)
        else:
            answer = write(wires, address, asked.get("key"), asked["value"], write_concern)
    except OSError as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
