"""Single documents in one causally consistent session of MongoDB's own driver: `sessions.py NODE…`.

Reads go to secondaries. The driver sends a write again whose outcome it does not know, and the server must do it only once.
"""

import json
import sys
from typing import Any

import pymongo
from pymongo.errors import PyMongoError

client = pymongo.MongoClient(
    sys.argv[1:], w="majority", readConcernLevel="majority", readPreference="secondaryPreferred", timeoutMS=4500, heartbeatFrequencyMS=500
)
session = client.start_session(causal_consistency=True)


def do(asked: dict[str, Any]) -> Any:
    [(kind, key, value)] = asked["value"]
    if kind == "append":
        client.test.lists.update_one({"_id": key}, {"$push": {"list": value}}, upsert=True, session=session)
        return asked["value"]
    return [[kind, key, (client.test.lists.find_one({"_id": key}, session=session) or {}).get("list", [])]]


for line in sys.stdin:
    try:
        answer = {"type": "ok", "value": do(json.loads(line))}
    except PyMongoError as error:
        answer = {"type": "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
