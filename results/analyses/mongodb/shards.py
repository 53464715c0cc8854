"""`shards.py ROUTER CONFIG SHARD SHARD` is an operator: it makes a sharded cluster, and then moves chunks between the two shards."""

import random
import sys
import time
from typing import Any

import pymongo
from pymongo.errors import PyMongoError

ROUTER, CONFIG, *SHARDS = sys.argv[1:]
ALREADY_FOUNDED = 23


def insist(node: str, command: str, value: Any, **more: Any) -> None:
    while True:
        try:
            with pymongo.MongoClient(node, directConnection=True, timeoutMS=10_000) as client:
                client.admin.command(command, value, **more)
            return
        except PyMongoError as error:
            if getattr(error, "code", None) == ALREADY_FOUNDED:
                return
            print(error, flush=True)
            time.sleep(0.5)


names = [f"shard{number}" for number in (1, 2)]
for name, node in zip(["config", *names], [CONFIG, *SHARDS]):
    insist(node, "replSetInitiate", {"_id": name, "members": [{"_id": 0, "host": node}]})
for name, node in zip(names, SHARDS):
    insist(ROUTER, "addShard", f"{name}/{node}", name=name)
insist(ROUTER, "shardCollection", "test.lists", key={"_id": "hashed"})

router = pymongo.MongoClient(ROUTER, timeoutMS=10_000)
while True:
    time.sleep(2)
    try:
        lists = router.config.collections.find_one("test.lists")
        chunk = random.choice(list(router.config.chunks.find({"uuid": lists["uuid"]})))
        [target] = set(names) - {chunk["shard"]}
        router.admin.command("moveRange", "test.lists", min=chunk["min"], max=chunk["max"], toShard=target)
        print(f"moved {chunk['min']} from {chunk['shard']} to {target}", flush=True)
    except PyMongoError as error:
        print(error, flush=True)
