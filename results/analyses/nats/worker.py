"""Work queues, each a stream with one durable consumer, by NATS' own client. `worker.py found NODE` makes them, once the servers run.

`worker.py move NODE…` is an operator, who has leaders step down, and changes how many replicas there are.
"""

import asyncio
import json
import logging
import os
import random
import sys
from typing import Any

import nats
from nats.aio.client import Client
from nats.js import JetStreamContext

TROUBLES = (nats.errors.Error, asyncio.TimeoutError, OSError)
QUEUES = ["q0", "q1"]
connections: dict[str, Client] = {}
logging.disable()


async def connected(address: str) -> Client:
    if address not in connections or not connections[address].is_connected:
        connections[address] = await asyncio.wait_for(nats.connect(address, allow_reconnect=False), 0.5)
    return connections[address]


async def found(address: str) -> None:
    while True:
        await asyncio.sleep(0.5)
        try:
            streams = (await connected(address)).jetstream(timeout=1)
            for queue in QUEUES:
                await streams.add_stream(name=queue, retention="workqueue", num_replicas=3)
                await streams.add_consumer(queue, durable_name="all", ack_wait=2)
            return
        except TROUBLES:
            continue


async def move(addresses: list[str]) -> None:
    await asyncio.sleep(10)
    for _ in range(20):
        await asyncio.sleep(2)
        try:
            connection, queue = await connected(random.choice(addresses)), random.choice(QUEUES)
            if random.random() < 0.5:
                await connection.jetstream(timeout=1).update_stream(name=queue, retention="workqueue", num_replicas=random.choice([3, 5]))
            else:
                await connection.request(random.choice([f"$JS.API.STREAM.LEADER.STEPDOWN.{queue}", f"$JS.API.CONSUMER.LEADER.STEPDOWN.{queue}.all"]))
        except TROUBLES:
            continue
    await asyncio.Event().wait()


async def taken(streams: JetStreamContext, queue: str, most: int) -> list[int]:
    """What was delivered counts as taken. If its acknowledgement is lost it comes again, which a queue may do."""
    consumer = await streams.pull_subscribe_bind("all", queue)
    try:
        # A delivery waits for syncs, which are slow in some runs.
        messages = await consumer.fetch(most, timeout=1.5)
    except asyncio.TimeoutError:
        messages = []
    await asyncio.gather(*(message.ack() for message in messages), consumer.unsubscribe(), return_exceptions=True)
    return [int(message.data) for message in messages]


async def drained(address: str, queue: str) -> list[int]:
    values: list[int] = []
    while True:
        try:
            streams = (await connected(address)).jetstream(timeout=0.8)
            values += await taken(streams, queue, 500)
            # A consumer may have a leader, and nothing pending, while its stream has none and holds messages back.
            stream, consumer = await streams.stream_info(queue), await streams.consumer_info(queue, "all")
            if stream.cluster.leader and consumer.cluster.leader and not consumer.num_pending and not consumer.num_ack_pending:
                return values
        except TROUBLES:
            await asyncio.sleep(0.3)


async def do(asked: dict[str, Any]) -> dict[str, Any]:
    address, queue, outcome = asked["address"], asked["key"], "fail"
    if asked["f"] == "drain":
        return {"type": "ok", "value": await drained(address, queue)}
    try:
        streams = (await connected(address)).jetstream(timeout=0.8)
        if asked["f"] == "dequeue":
            return {"type": "ok", "value": next(iter(await taken(streams, queue, 1)), None)}
        outcome = "info"
        await streams.publish(queue, str(asked["value"]).encode())
        return {"type": "ok"}
    except TROUBLES as error:
        return {"type": outcome, "error": repr(error)}


async def serve() -> None:
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(await do(json.loads(line))), flush=True)


if sys.argv[1:2] == ["move"]:
    asyncio.run(move(sys.argv[2:]))
elif sys.argv[1:2] != ["found"]:
    asyncio.run(serve())
elif not os.fork():
    asyncio.run(found(sys.argv[2]))
