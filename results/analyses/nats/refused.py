"""An update of a key reaches the leader and a former leader, who stood still and takes itself for the leader yet."""

import asyncio
import logging
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "lib"))
import nats
from nats.js.errors import KeyWrongLastSequenceError

ROUTES = ",".join(f"nats://127.0.0.1:630{node}" for node in "123")
logging.disable()


def start(node: str, work: str) -> subprocess.Popen[bytes]:
    command = f"nats-server -n {node} -a 127.0.0.1 -p 430{node} -js -sd {node} --cluster_name all --cluster nats://127.0.0.1:630{node}"
    return subprocess.Popen([*command.split(), "--routes", ROUTES], cwd=work, stderr=subprocess.DEVNULL)


async def leader(asked: str) -> str:
    streams = (await nats.connect(f"127.0.0.1:430{asked}")).jetstream()
    return (await streams.stream_info("KV_all")).cluster.leader


async def update(servers: dict[str, subprocess.Popen[bytes]]) -> None:
    await asyncio.sleep(10)
    # Otherwise the requests below could reach a server that was already running.
    if any(server.poll() is not None for server in servers.values()):
        sys.exit("refused.py: nats-server did not start; it needs ports 4301 to 4303 and 6301 to 6303")
    await (await nats.connect("127.0.0.1:4301")).jetstream().create_key_value(bucket="all", replicas=3, direct=False)
    former = await leader("1")
    servers[former].send_signal(signal.SIGSTOP)
    await asyncio.sleep(12)
    present = await leader(min(servers.keys() - former))
    [third] = servers.keys() - {former, present}
    bucket = await (await nats.connect(f"127.0.0.1:430{present}")).jetstream().key_value("all")
    revision = await bucket.put("key", b"old")

    # The follower is slow for a moment, so that the leader does not answer first.
    servers[third].send_signal(signal.SIGSTOP)
    updating = asyncio.create_task(bucket.update("key", b"new", last=revision))
    for node in (former, third):
        await asyncio.sleep(0.1)
        servers[node].send_signal(signal.SIGCONT)
    try:
        answer = f"revision {await updating}"
    except KeyWrongLastSequenceError as error:
        answer = str(error)
    await asyncio.sleep(2)
    print(f"the update was answered with “{answer}”, and the value is {(await bucket.get('key')).value.decode()}")


with tempfile.TemporaryDirectory() as work:
    servers: dict[str, subprocess.Popen[bytes]] = {}
    try:
        for name in "123":
            servers[name] = start(name, work)
        asyncio.run(update(servers))
    finally:
        for server in servers.values():
            server.kill()
            server.wait()
