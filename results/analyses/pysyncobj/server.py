"""PySyncObj's own ReplDict behind HTTP. Reads go through the Raft log too, as `setdefault`."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Callable, Optional

from pysyncobj import SyncObj, SyncObjConf, SyncObjException
from pysyncobj.batteries import ReplDict

# By default the log is compacted every 5000 entries or five minutes: no run is that long.
MORE = json.loads(os.environ.get("SETTINGS", "{}"))
CONF = SyncObjConf(journalFile="journal", fullDumpFile="dump", logCompactionMinEntries=int(sys.argv[3]), **MORE)
values = ReplDict()
raft = SyncObj(sys.argv[1], sys.argv[2].split(","), CONF, consumers=[values])


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        if self.path == "/status":
            return self.answer(lambda: json.dumps(raft.getStatus(), default=str), status_of_none=200)
        self.answer(lambda: values.setdefault(self.path, None, sync=True, timeout=2.9), status_of_none=404)

    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.answer(lambda: values.set(self.path, value, sync=True, timeout=2.9), status_of_none=200)

    def answer(self, call: Callable[[], Optional[str]], status_of_none: int) -> None:
        try:
            text = call()
            status = status_of_none if text is None else 200
        except SyncObjException as error:
            status, text = 500, repr(error)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text or "")))
        self.end_headers()
        self.wfile.write((text or "").encode())


ThreadingHTTPServer(("", 80), Handler).serve_forever()
