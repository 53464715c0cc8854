"""Locks an object while it calls the store. The argument selects why an object is refused after an error."""

import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

mode = sys.argv[1]
locks = {name: threading.Lock() for name in "1234"}
taken = set()


def use(name):
    if not locks[name].acquire(blocking=False):
        return 409, b"unavailable"
    try:
        time.sleep(0.1)
        socket.create_connection(("store", 80), timeout=0.2).close()
        response = (200, b"") if name not in taken else (409, b"sold out" if mode == "stock" else b"unavailable")
        if mode == "seats":
            taken.add(name)
    except OSError:
        response = 503, b""
        if mode == "leak":
            return response
        taken.add(name)
    locks[name].release()
    return response


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        status, body = use(self.path[1:])
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 80), Handler).serve_forever()
