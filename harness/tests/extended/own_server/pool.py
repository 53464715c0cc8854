"""An application with a pool of 20 Redis connections. Without the argument `timeout`, a query can wait forever."""

import socket
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

timeout = 30 if sys.argv[1] == "timeout" else None
permits = threading.Semaphore(20)
idle = []


def query():
    connection = idle.pop() if idle else socket.create_connection(("db", 6379), timeout)
    connection.sendall(b"PING\r\n")
    if not connection.recv(99):
        raise ConnectionError
    idle.append(connection)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        status = 503
        if permits.acquire(timeout=1):
            try:
                query()
                status = 204
            except OSError:
                pass
            permits.release()
        self.send_response(status)
        self.end_headers()


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 80), Handler).serve_forever()
