"""An application that logs in to a Redis server and counts its requests in a file. Its one bug breaks it forever."""

import socket
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

bug = sys.argv[1]
pool = [None] * 40
failed_handshakes = []
counter = Path("counter")


def trigger(name):
    if name == bug:
        print("Error:", name, flush=True)
        Handler.do_POST = lambda request: request.send_error(500)


def call(stream, word):
    stream.write(b"*2\r\n$4\r\nECHO\r\n$5\r\n%s\r\n" % word)
    stream.flush()
    reply = stream.read(11)
    if len(reply) < 11:
        trigger("partial" if reply else word.decode())
        raise ConnectionError


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        counter.write_text("1")
        try:
            if not pool[-1]:
                pool[-1] = socket.create_connection(("db", 6379), timeout=1).makefile("rwb")
                failed_handshakes.append(True)
                if len(failed_handshakes) > 50:
                    trigger("attempts")
                call(pool[-1], b"hello")
                call(pool[-1], b"login")
                failed_handshakes.clear()
            for _ in range(600 if bug == "chatty" else 1):
                call(pool[-1], b"query")
            self.send_response(204)
        except OSError:
            pool[-1:] = [] if bug == "leak" else [None]
            if not pool:
                trigger("leak")
            self.send_response(503)
        self.end_headers()


if counter.exists() and not counter.read_text():
    counter.unlink()
    print("the counter is empty", flush=True)
HTTPServer(("", 80), Handler).serve_forever()
