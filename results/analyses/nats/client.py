"""Counters in the key-value store of NATS, by its own client. `client.py found NODE` makes the bucket, once the servers run.

An increment reads a key, and writes it on the condition that its revision is still the same.
"""

import asyncio
import json
import logging
import os
import sys
from typing import Any

import nats
from nats.aio.client import Client
from nats.js.errors import KeyNotFoundError, KeyWrongLastSequenceError

TROUBLES = (nats.errors.Error, asyncio.TimeoutError, OSError)
logging.disable()


async def connected(address: str) -> Client:
    return await asyncio.wait_for(nats.connect(address, allow_reconnect=False), 0.5)


async def found(address: str) -> None:
    while True:
        await asyncio.sleep(0.5)
        try:
            # Without `direct` only the leader answers reads.
            await (await connected(address)).jetstream(timeout=1).create_key_value(bucket="all", replicas=3, direct=False)
            return
        except TROUBLES:
            continue


async def do(connections: dict[str, Client], asked: dict[str, Any]) -> dict[str, Any]:
    address, key, outcome = asked["address"], asked["key"], "fail"
    try:
        if address not in connections or not connections[address].is_connected:
            connections[address] = await connected(address)
        bucket = await connections[address].jetstream(timeout=0.8).key_value("all")
        try:
            entry = await bucket.get(key)
            count, revision = int(entry.value), entry.revision
        except KeyNotFoundError:
            count, revision = 0, 0
        if asked["f"] == "read":
            return {"type": "ok", "value": count}
        outcome = "info"
        await bucket.update(key, str(count + 1).encode(), last=revision)
        return {"type": "ok"}
    except KeyWrongLastSequenceError as error:
        return {"type": "fail", "error": repr(error)}
    except TROUBLES as error:
        if isinstance(error, asyncio.TimeoutError) and address in connections:
            await connections.pop(address).close()
        return {"type": outcome, "error": repr(error)}


async def serve() -> None:
    connections: dict[str, Client] = {}
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(await do(connections, json.loads(line))), flush=True)


if sys.argv[1:2] != ["found"]:
    asyncio.run(serve())
elif not os.fork():
    asyncio.run(found(sys.argv[2]))
