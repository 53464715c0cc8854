"""A client for counters that are protected by a lock with a lease.

The argument is the Redis host that stores the counters. The node that an increment is addressed to only gets a PING.
"""

import json
import socket
import sys
import time


def call(address: str, line: str) -> str:
    with socket.create_connection((address.split(":")[0], 6379)) as connection:
        connection.sendall(line.encode() + b"\r\n")
        return connection.recv(99).decode().split()[-1]


for line in sys.stdin:
    request, store = json.loads(line), sys.argv[1]
    key = request["key"]
    while request["f"] == "increment" and call(store, f"SET lock-{key} 1 NX PX 400") != "+OK":
        time.sleep(0.05)
    count = int(call(store, f"INCRBY {key} 0")[1:])
    if request["f"] == "increment":
        time.sleep(0.2)
        call(request["address"], "PING")
        call(store, f"SET {key} {count + 1}")
        call(store, f"DEL lock-{key}")
    print(json.dumps({"type": "ok", "value": count if request["f"] == "read" else None}), flush=True)
