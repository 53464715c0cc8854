"""A solution for all stages of `netsplit new --exercise shortener`. Copy it over the starter's stages.py."""

import json
import os
import threading
import time
from itertools import islice
from typing import NamedTuple

import cluster
from cluster import Message


class Entry(NamedTuple):
    """A URL with its version. The higher entry wins, and the URL breaks a tie."""

    version: int
    url: str


class Memory:
    """Keeps the links in a dictionary."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.links: dict[str, Entry] = {}

    def save(self, entries: dict[str, Entry]) -> None:
        self.links.update(entries)

    def create(self, code: str, url: str) -> str:
        with self.lock:
            if code not in self.links:
                self.save({code: Entry(0, url)})
            return self.links[code].url

    def update(self, code: str, url: str) -> bool:
        with self.lock:
            if code in self.links:
                self.save({code: Entry(max(time.time_ns(), self.links[code].version + 1), url)})
            return code in self.links

    def read(self, code: str) -> str | None:
        with self.lock:
            return self.links[code].url if code in self.links else None

    def receive(self, message: Message) -> Message:
        """Keeps the higher of each entry in `store`, and returns the entries of the codes in `fetch`."""
        with self.lock:
            entries = {code: Entry(*entry) for code, entry in message.get("store", {}).items()}
            if newer := {code: entry for code, entry in entries.items() if entry > self.links.get(code, (-1, ""))}:
                self.save(newer)
            return {code: self.links[code] for code in message.get("fetch", []) if code in self.links}


class Disk(Memory):
    """Appends each change to a log, and syncs it before anyone can see the change."""

    def __init__(self) -> None:
        super().__init__()
        self.log = open("links.log", "a+")  # noqa: SIM115 (it stays open)
        self.log.seek(0)
        # A power loss can cut the last line short.
        lines = [line for line in self.log if line.endswith("\n")]
        self.log.truncate(sum(map(len, lines)))
        for line in lines:
            self.links.update({code: Entry(*entry) for code, entry in json.loads(line).items()})

    def save(self, entries: dict[str, Entry]) -> None:
        self.log.write(json.dumps(entries) + "\n")
        self.log.flush()
        os.fsync(self.log.fileno())
        super().save(entries)


class Redis(Memory):
    """Lets Redis decide each write in one command."""

    def create(self, code: str, url: str) -> str:
        if cluster.redis("SET", code, url, "NX"):
            return url
        return self.read(code) or url

    def update(self, code: str, url: str) -> bool:
        return cluster.redis("SET", code, url, "XX") is not None

    def read(self, code: str) -> str | None:
        return cluster.redis("GET", code)


class Quorum(Disk):
    """Implements the register of Attiya, Bar-Noy and Dolev (1995)."""

    def ask_majority(self, message: Message) -> list[Message]:
        needed = (len(cluster.PEERS) + 1) // 2
        replies = list(islice(cluster.broadcast(message), needed))
        if len(replies) < needed:
            raise cluster.UnavailableError("no majority")
        return [self.receive(message), *replies]

    def newest(self, code: str) -> Entry | None:
        replies = self.ask_majority({"fetch": [code]})
        return max((Entry(*reply[code]) for reply in replies if code in reply), default=None)

    def store(self, code: str, entry: Entry) -> str:
        self.ask_majority({"store": {code: entry}})
        return entry.url

    def create(self, code: str, url: str) -> str:
        return self.store(code, self.newest(code) or Entry(0, url))

    def update(self, code: str, url: str) -> bool:
        if entry := self.newest(code):
            self.store(code, Entry(entry.version + 1, url))
        return entry is not None

    def read(self, code: str) -> str | None:
        entry = self.newest(code)
        return self.store(code, entry) if entry else None


class Crdt(Disk):
    """Sends all links to every peer, twice per second. The version is a timestamp, so the last writer wins."""

    def __init__(self) -> None:
        super().__init__()
        threading.Thread(target=self.gossip, daemon=True).start()

    def gossip(self) -> None:
        while True:
            time.sleep(0.5)
            with self.lock:
                cluster.broadcast({"store": dict(self.links)})


STAGES: dict[str, type[Memory]] = {"memory": Memory, "disk": Disk, "redis": Redis, "quorum": Quorum, "crdt": Crdt}
