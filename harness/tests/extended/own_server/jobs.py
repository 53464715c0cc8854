"""A job service with one selectable defect. Usage: jobs.py store | jobs.py api STORE_ADDRESS DEFECT"""
import socket, sys, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

if sys.argv[1] == "store":
    server = socket.create_server(("", 7000))
    while True:
        server.accept()[0].sendall(b"ok")

store, defect = sys.argv[2:]
done, has_failed = [], False


def is_store_up():
    try:
        with socket.create_connection((store, 7000), timeout=0.5) as connection:
            return connection.recv(2) == b"ok"
    except OSError:
        return False


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.respond(200, str(done).encode())

    def do_POST(self):
        global has_failed
        job, is_up = int(self.path[1:]), is_store_up()
        has_failed |= not is_up
        if defect == "hang" and not is_up:
            threading.Event().wait()
        if defect == "refuse" and has_failed:
            return self.respond(500)
        if defect == "late" and not is_up:
            threading.Timer(40, done.append, [job]).start()
        elif not (defect == "stall" and has_failed or defect == "lose" and not is_up):
            done.append(job)
        self.respond(200)

    def log_message(self, *_):
        pass


ThreadingHTTPServer(("", 80), Handler).serve_forever(poll_interval=60)
