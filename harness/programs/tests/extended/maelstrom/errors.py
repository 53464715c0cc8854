"""errors.py TYPE PERIOD CODES: a correct single node for `lin-kv` and `kafka` that fails every PERIOD-th request of TYPE.

A request that fails with an indefinite code still takes effect.
"""

import itertools
import json
import sys
from typing import Any

Body = dict[str, Any]
failing, period = sys.argv[1], int(sys.argv[2])
codes, count = itertools.cycle(map(int, sys.argv[3].split(","))), itertools.count()
registers: dict[int, int] = {}
logs: dict[str, list[int]] = {}


def apply(body: Body) -> Body:
    match body["type"]:
        case "read" | "cas" if body["key"] not in registers:
            return {"type": "error", "code": 20}
        case "read":
            return {"value": registers[body["key"]]}
        case "cas" if registers[body["key"]] != body["from"]:
            return {"type": "error", "code": 22}
        case "write" | "cas":
            registers[body["key"]] = body.get("to", body.get("value"))
        case "send":
            logs.setdefault(body["key"], []).append(body["msg"])
            return {"offset": len(logs[body["key"]]) - 1}
        case "poll":
            return {"msgs": {key: list(enumerate(logs.get(key, [])))[first:] for key, first in body["offsets"].items()}}
        case "list_committed_offsets":
            return {"offsets": {}}
    return {}


for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    if request["type"] == failing and next(count) % period == 0:
        response = {"type": "error", "code": next(codes), "text": "try again"}
        if response["code"] in (0, 13, 1000):
            apply(request)
    else:
        response = {"type": request["type"] + "_ok", **apply(request)}
    response["in_reply_to"] = request["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": response}), flush=True)
