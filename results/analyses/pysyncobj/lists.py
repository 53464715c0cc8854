"""Lists in PySyncObj behind HTTP, for clients that wait long. Reads go through the Raft log too. Leaders hand over now and then."""

import json
import random
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Optional

from pysyncobj import SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException, replicated


class Lists(SyncObjConsumer):
    def __init__(self) -> None:
        super().__init__()
        self.all: dict[str, list[int]] = {}

    @replicated
    def step(self, key: str, appended: Optional[int]) -> str:
        if appended is not None:
            self.all.setdefault(key, []).append(appended)
        return json.dumps(self.all.get(key, []))


def hand_over_by_chance() -> None:
    # All but a leader refuse.
    if random.random() < 0.005:
        raft.transferLeadership()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        self.step(None)

    def do_POST(self) -> None:
        self.step(int(self.rfile.read(int(self.headers["Content-Length"]))))

    def step(self, appended: Optional[int]) -> None:
        try:
            status, text = 200, lists.step(self.path, appended, sync=True, timeout=14)
        except SyncObjException as error:
            status, text = 500, repr(error)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


lists = Lists()
conf = SyncObjConf(journalFile="journal", fullDumpFile="dump", logCompactionMinEntries=30)
raft = SyncObj(sys.argv[1], sys.argv[2].split(","), conf, consumers=[lists])
raft.addOnTickCallback(hand_over_by_chance)
ThreadingHTTPServer(("", 80), Handler).serve_forever()
