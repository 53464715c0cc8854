"""quirks.py QUIRK: a node without replication for several workloads, which behaves unusually in one way."""

import json
import sys
import time
from typing import Any

Body = dict[str, Any]
quirk = sys.argv[1]
elements: list[int] = []
registers: dict[int, int] = {}
logs: dict[str, list[int]] = {}


def send(dest: str, body: Body) -> None:
    print(json.dumps({"src": name, "dest": dest, "body": body}), flush=True)


def access_register(request: Body) -> Body:
    key = request["key"]
    if quirk == "follower" and name != "n0":
        return {"type": "error", "code": 11, "text": "not the leader"}
    if request["type"] == "read":
        return {"value": registers.get(key)}
    if request["type"] == "cas" and (quirk == "no-swaps" or registers.get(key) != request["from"]):
        return {"type": "error", "code": 22}
    registers[key] = request.get("to", request.get("value"))
    return {}


def poll(offsets: dict[str, int]) -> Body:
    if quirk == "stale-polls" and count % 5 != 0:
        return {"msgs": None}
    assert all(offset <= len(logs.get(key, [])) for key, offset in offsets.items()), "an offset is out of range"
    return {"msgs": {key: list(enumerate(logs.get(key, [])))[offset:] or None for key, offset in offsets.items()}}


def handle(request: Body) -> Body | None:
    match request["type"]:
        case "init" if quirk == "slow-start":
            time.sleep(8)
        case "init" if quirk == "greeting":
            for peer in request["node_ids"]:
                send(peer, {"type": "hello"})
        case "echo" if quirk == "errors" and count % 3 == 0:
            return {"type": "error", "code": 13}
        case "echo":
            return None if quirk == "drops" and count % 3 == 0 else {"echo": request["echo"]}
        case "generate":
            return {"id": 2**100 + count if quirk == "wide-ids" else f"{name} {count}"}
        case "broadcast" if quirk == "no-code" and count % 3 == 0:
            return {"type": "error"}
        case "broadcast":
            elements.extend([request["message"]] * (2 if quirk == "repetitions" else 1))
            return {"message": request["message"]} if quirk == "extra-field" else {}
        case "read" | "write" | "cas" if "key" in request:
            return access_register(request)
        case "read":
            return {} if quirk == "omit-empty" and not elements else {"messages": elements or None}
        case "txn":
            if quirk == "forgetful":
                registers.clear()
            for step in request["txn"]:
                if step[0] == "w":
                    registers[step[1]] = step[2]
                step[2] = registers.get(step[1], 0)
            return {"txn": request["txn"]}
        case "send":
            logs.setdefault(request["key"], []).append(request["msg"])
            return {"offset": len(logs[request["key"]]) - 1}
        case "poll":
            return poll(request["offsets"])
        case "list_committed_offsets":
            return {"offsets": dict.fromkeys(request["keys"], 0)}
    return {}


for count, line in enumerate(sys.stdin):
    message = json.loads(line)
    name, body = message["dest"], message["body"]
    fields = handle(body) if "msg_id" in body else None
    if fields is None:
        continue

    response = {"type": body["type"] + "_ok", **fields}
    if quirk == "chatty" or (quirk == "no-in-reply-to" and body["type"] == "echo"):
        send(message["src"], response)
    if quirk != "no-in-reply-to" or body["type"] != "echo":
        send(message["src"], {**response, "in_reply_to": body["msg_id"]})
    if quirk == "chatty":
        send(message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
