"""A correct in-memory store. The first argument selects how it formats its responses."""

import gzip
import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

STYLE = sys.argv[1]
lock = threading.Lock()
registers: dict[str, int] = {}
members: list[int] = []


def respond(method: str, table: str, arguments: list[str]) -> tuple[int, object]:
    """Returns the status and the JSON body. A body of None is empty."""
    if table == "set":
        if method == "POST":
            members.append(int(arguments[0]))
            return (202, None) if len(members) % 4 == 0 else (204, None)
        if arguments:
            absent = 404 if STYLE == "empty-if-present" else 204
            present = (204, None) if STYLE == "empty-if-present" else (200, True)
            return present if int(arguments[0]) in members else (absent, None)
        return 200, {"items": [{"id": member, "size": 0} for member in members]}
    key, *values = arguments
    if method == "GET" and STYLE == "object-when-large" and registers.get(key, 0) > 20:
        return 200, {"value": registers[key], "large": True}
    if method == "GET":
        return 200, float(registers.get(key, 0))
    if len(values) == 2 and registers.get(key) != int(values[0]):
        return 204, None
    if int(values[-1]) % 7 == 0:
        return 200, {"error": "busy"}
    registers[key] = int(values[-1])
    return (429 if registers[key] % 5 == 0 else 200), None


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        if STYLE.startswith("huge"):
            return self.flood()
        if len(self.headers.get_all("Host", [])) != 1:
            return self.send_error(400)
        if self.command == "POST" and "Content-Length" not in self.headers:
            return self.send_error(411)
        table, *arguments = self.path.strip("/").split("/")
        with lock:
            status, value = respond(self.command, table, arguments)
        body = b"" if value is None else gzip.compress(json.dumps(value).encode(), mtime=0)
        self.send_response_only(status)
        self.send_header("Content-Encoding", "gzip")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def flood(self) -> None:
        """Sends an oversized response to the first read. Later responses only announce an oversized body."""
        self.send_response_only(200)
        if self.command == "POST":
            self.send_header("Content-Length", "0")
            return self.end_headers()
        is_first = lock.acquire(blocking=False)
        if is_first and STYLE == "huge-header":
            self.send_header("Padding", "x" * 1_000_000)
        elif is_first:
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            while True:
                self.wfile.write(b"100000\r\n" + b"x" * 0x100000 + b"\r\n")
        self.send_header("Content-Length", str(1 << 40))
        self.end_headers()


ThreadingHTTPServer(("", 80), Handler).serve_forever()
