"""Locks and queues on the Redis at the first argument. The second one says what is special about this client."""

import json
import socket
import sys

host, mode = sys.argv[1:]
wire = socket.create_connection((host, 6379)).makefile("rw", newline="")
UNLOCK = "\"return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])\""


def ask(command):
    print(command, file=wire, flush=True)
    line = wire.readline().strip()
    return None if line == "$-1" else int(wire.readline()) if line[0] == "$" else line


def do(f, key, value=None, **_):
    if f == "acquire":
        return {"type": "ok" if ask(f"SET {key} {value} NX PX 300") else "fail"}
    if f == "release":
        done = ask(f"EVAL {UNLOCK} 1 {key} {value}")
        return {"type": "ok" if done and mode != "unsure" else "fail"}
    if f == "enqueue":
        if mode != "loses" or value % 10:
            ask(f"RPUSH {key} {value}")
        return {"type": "ok"}
    if f == "dequeue":
        value = ask(f"LINDEX {key} 0" if mode == "repeats" else f"LPOP {key}")
        return {"type": "info" if mode == "unsure" else "ok", "value": value}
    if mode == "keeps":
        return {"type": "fail"}
    return {"type": "ok", "value": list(iter(lambda: ask(f"LPOP {key}"), None))}


print("the client starts", file=sys.stderr, flush=True)
for line in sys.stdin:
    print(json.dumps({**do(**json.loads(line)), "node": host}), flush=True)
