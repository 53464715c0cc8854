"""Transactions on lists, by MongoDB's own driver: `client.py NODE…`. `client.py found NODE…` makes a replica set, once they run.

MongoDB promises snapshot isolation. A read writes its document too, so that there is no write skew, and that is serializability.
"""

import json
import os
import sys
import time
from typing import Any

import pymongo
from pymongo.client_session import ClientSession
from pymongo.errors import PyMongoError

SETTINGS = {"electionTimeoutMillis": 1500, "heartbeatIntervalMillis": 500, "catchUpTimeoutMillis": 500}
ALREADY_FOUNDED = 23


def found(nodes: list[str]) -> None:
    members = [{"_id": number, "host": node} for number, node in enumerate(nodes)]
    while True:
        time.sleep(0.5)
        try:
            with pymongo.MongoClient(nodes[0], directConnection=True, timeoutMS=3000) as first:
                first.admin.command("replSetInitiate", {"_id": "all", "members": members, "settings": SETTINGS})
            return
        except PyMongoError as error:
            if getattr(error, "code", None) == ALREADY_FOUNDED:
                return


def step(session: ClientSession, kind: str, key: str, value: Any) -> list[Any]:
    change = {"$push": {"list": value}} if kind == "append" else {"$inc": {"reads": 1}}
    before = session.client.test.lists.find_one_and_update({"_id": key}, change, upsert=True, session=session)
    return [kind, key, value if kind == "append" else (before or {}).get("list", [])]


def serve(nodes: list[str]) -> None:
    client = pymongo.MongoClient(nodes, w="majority", readConcernLevel="snapshot", timeoutMS=4500, heartbeatFrequencyMS=500)
    for line in sys.stdin:
        steps = json.loads(line)["value"]
        try:
            with client.start_session() as session:
                # The driver repeats a transaction that was aborted, and a commit whose outcome it does not know.
                done = session.with_transaction(lambda session: [step(session, *one) for one in steps])
            answer = {"type": "ok", "value": done}
        except PyMongoError as error:
            answer = {"type": "info", "error": str(error)}
        print(json.dumps(answer), flush=True)


if sys.argv[1] != "found":
    serve(sys.argv[1:])
elif not os.fork():
    found(sys.argv[2:])
