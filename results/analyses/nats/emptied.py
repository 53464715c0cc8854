"""`emptied.py ext4|xfs [sync]`, as root: three servers lose power six seconds after their work queue was emptied.

Their file system is on an image, and is shut down unflushed. With `sync` it is flushed first.

`emptied.py fill NODE` only fills and empties the queue, for `emptied.toml`.
"""

import asyncio
import logging
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "lib"))
import nats

TROUBLES = (nats.errors.Error, asyncio.TimeoutError, OSError)
CONFIGURATION = """server_name: n{0}
listen: 127.0.0.1:430{0}
jetstream {{ store_dir: disk/n{0}, sync_interval: always }}
cluster {{ name: all, listen: 127.0.0.1:630{0}, routes: [nats://127.0.0.1:6301, nats://127.0.0.1:6302, nats://127.0.0.1:6303] }}
"""
servers: list[subprocess.Popen[bytes]] = []
logging.disable()


def run(*command: str) -> None:
    subprocess.run(command, check=True)


def is_mounted() -> bool:
    return subprocess.run(["mountpoint", "-q", "disk"], check=False).returncode == 0


def require_mounted() -> None:
    """`xfs_io -c shutdown` stops whichever file system contains its argument, which would be the host's without the mount."""
    if not is_mounted():
        sys.exit(f"emptied.py: the image is not mounted at {os.path.abspath('disk')}")


def start() -> None:
    run("mount", "-o", "loop", "image", "disk")
    require_mounted()
    for node in "123":
        Path(f"{node}.conf").write_text(CONFIGURATION.format(node))
        servers.append(subprocess.Popen(["nats-server", "-c", f"{node}.conf", "-l", f"{node}.log"]))
    time.sleep(10)


def stop() -> None:
    while servers:
        servers[-1].kill()
        servers.pop().wait()
    if is_mounted():
        run("umount", "disk")


async def fill_and_empty(address: str) -> None:
    connection = await nats.connect(address)
    streams = connection.jetstream(timeout=30)
    await streams.add_stream(name="q0", retention="workqueue", num_replicas=3)
    # More than 8 MB of log make each server write a snapshot.
    for _ in range(100):
        await streams.publish("q0", os.urandom(100_000))
    consumer = await streams.pull_subscribe("q0", "all")
    await asyncio.sleep(10)
    for _ in range(100):
        await (await consumer.fetch(1))[0].ack_sync(timeout=30)
    await connection.close()


async def publish() -> str:
    streams, began = (await nats.connect("127.0.0.1:4301")).jetstream(timeout=2), time.monotonic()
    while time.monotonic() - began < 120:
        try:
            return f"the next message is number {(await streams.publish('q0', b'')).seq}"
        except TROUBLES:
            await asyncio.sleep(1)
    return "the stream took no message in two minutes"


if sys.argv[1:2] == ["fill"]:
    time.sleep(15)
    asyncio.run(fill_and_empty(sys.argv[2]))
    signal.pause()

if sys.argv[1:2] not in (["ext4"], ["xfs"]) or sys.argv[2:] not in ([], ["sync"]):
    sys.exit("usage: emptied.py ext4|xfs [sync]")
for number in (signal.SIGHUP, signal.SIGTERM):
    signal.signal(number, lambda *_: sys.exit(130))

work = os.path.abspath(tempfile.mkdtemp())
os.chdir(work)
try:
    os.mkdir("disk")
    run("truncate", "-s", "1G", "image")
    run(f"mkfs.{sys.argv[1]}", "-q", "image")
    start()
    if any(server.poll() is not None for server in servers):
        sys.exit("emptied.py: nats-server did not start; it needs ports 4301 to 4303 and 6301 to 6303")
    asyncio.run(fill_and_empty("127.0.0.1:4301"))
    time.sleep(6)
    if sys.argv[2:] == ["sync"]:
        run("sync", "-f", "disk")
    require_mounted()
    run("xfs_io", "-x", "-c", "shutdown", "disk")
    stop()
    start()
    print(asyncio.run(publish()))
    subprocess.run(["grep", "-c", "catchup aborted, no leader", "1.log", "2.log", "3.log"], check=False)
finally:
    # If unmounting fails, the directory stays.
    stop()
    os.chdir("/")
    run("rm", "-rf", "--one-file-system", work)
