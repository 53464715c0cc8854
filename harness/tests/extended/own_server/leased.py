"""Counters in the Redis that the argument names, under a lock with a lease. The asked node is only told of each increment."""

import json
import socket
import sys
import time


def ask(address: str, line: str) -> str:
    with socket.create_connection((address.split(":")[0], 6379)) as wire:
        wire.sendall(line.encode() + b"\r\n")
        return wire.recv(99).decode().split()[-1]


for line in sys.stdin:
    asked, store = json.loads(line), sys.argv[1]
    key = asked["key"]
    while asked["f"] == "increment" and ask(store, f"SET lock-{key} 1 NX PX 400") != "+OK":
        time.sleep(0.05)
    count = int(ask(store, f"INCRBY {key} 0")[1:])
    if asked["f"] == "increment":
        time.sleep(0.2)
        ask(asked["address"], "PING")
        ask(store, f"SET {key} {count + 1}")
        ask(store, f"DEL lock-{key}")
    print(json.dumps({"type": "ok", "value": count if asked["f"] == "read" else None}), flush=True)
