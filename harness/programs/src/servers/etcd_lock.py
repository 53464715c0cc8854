"""Counters that are read and written under etcd's lock. With the argument `fenced`, a write is done only while the lock is held."""

import base64
import contextlib
import http.client
import json
import sys
import time

# etcd makes it two seconds, its least.
LEASE_SECONDS = 1
WORK_SECONDS = 0.5
# Until its write a client can give up without an effect. For the write it waits, to learn what became of it.
TIMEOUT_SECONDS = 1
WRITE_TIMEOUT_SECONDS = 9
ERRORS = (OSError, http.client.HTTPException)


def coded(value):
    return base64.b64encode(str(value).encode()).decode()


def ask(node, path, body, seconds=TIMEOUT_SECONDS):
    try:
        node.request("POST", "/v3/" + path, json.dumps(body))
        node.sock.settimeout(seconds)
        answer = node.getresponse()
        found = json.loads(answer.read())
    except ERRORS:
        node.close()
        raise
    if answer.status != 200:
        raise ConnectionError(str(found))
    return found


def read(node, key):
    found = ask(node, "kv/range", {"key": coded(key)}).get("kvs")
    return int(base64.b64decode(found[0]["value"])) if found else 0


def increment(node, key):
    lease = ask(node, "lease/grant", {"TTL": LEASE_SECONDS})["ID"]
    lock = ask(node, "lock/lock", {"name": coded("lock/" + key), "lease": lease})["key"]
    count = read(node, key)
    time.sleep(WORK_SECONDS)
    write = {"requestPut": {"key": coded(key), "value": coded(count + 1)}}
    is_held = {"key": lock, "target": "CREATE", "result": "GREATER", "createRevision": "0"}
    guards = [is_held] if sys.argv[1] == "fenced" else []
    try:
        done = ask(node, "kv/txn", {"compare": guards, "success": [write]}, WRITE_TIMEOUT_SECONDS)
    except ERRORS as error:
        return {"type": "info", "error": str(error)}
    with contextlib.suppress(*ERRORS):
        ask(node, "lease/revoke", {"ID": lease})
    return {"type": "ok"} if done.get("succeeded") else {"type": "fail", "error": "the lock was lost"}


nodes = {}
for line in sys.stdin:
    asked = json.loads(line)
    address = asked["address"]
    try:
        node = nodes.setdefault(address, http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS))
        if asked["f"] == "read":
            answer = {"type": "ok", "value": read(node, asked["key"])}
        else:
            answer = increment(node, asked["key"])
    except ERRORS as error:
        answer = {"type": "fail", "error": str(error)}
    print(json.dumps(answer), flush=True)
