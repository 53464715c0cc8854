"""A solution for all stages of `netsplit new --exercise ping-pong`. Copy it over the starter's stages.py."""

import os
import threading
import time

import cluster
from cluster import Message


class Memory:
    """Keeps the highest known count of each node."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.counts = {cluster.NODE: 0}

    def save_ping(self) -> None:
        """Makes one more ping durable, before anyone can see it."""

    def ping(self) -> int:
        with self.lock:
            self.save_ping()
            self.counts[cluster.NODE] += 1
            return self.counts[cluster.NODE]

    def count(self, node: str) -> int:
        return self.counts.get(node, 0)

    def receive(self, message: Message) -> Message:
        with self.lock:
            for node, count in message.items():
                self.counts[node] = max(self.count(node), count)
        return {}


class Disk(Memory):
    """Appends one byte to a file for each ping."""

    def __init__(self) -> None:
        super().__init__()
        self.file = open("pings", "ab", buffering=0)  # noqa: SIM115 (it stays open)
        self.counts[cluster.NODE] = self.file.tell()

    def save_ping(self) -> None:
        self.file.write(b".")
        os.fsync(self.file.fileno())


class Crdt(Disk):
    """Sends all counts to every peer, twice per second. The counts form a grow-only counter."""

    def __init__(self) -> None:
        super().__init__()
        threading.Thread(target=self.gossip, daemon=True).start()

    def gossip(self) -> None:
        while True:
            time.sleep(0.5)
            with self.lock:
                cluster.broadcast(dict(self.counts))


STAGES: dict[str, type[Memory]] = {"memory": Memory, "disk": Disk, "crdt": Crdt}
