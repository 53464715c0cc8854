"""Stores payments, and locks an account or a payment while it calls the store. The argument selects what an error
leaves behind."""

import json
import socket
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

mode = sys.argv[1]
locked_until = {}
payments = []


def pay(account, payment):
    if payment in payments and mode != "append":
        return 500 if mode == "duplicate-error" else 409
    name = payment if mode == "stuck-payment" else account
    if locked_until.get(name, 0) > time.monotonic():
        return 409 if mode.endswith("conflict") else 503
    try:
        socket.create_connection(("store", 80), timeout=0.2).close()
    except OSError:
        if mode in ("append", "duplicate-error"):
            payments.append(payment)
        else:
            locked_until[name] = time.monotonic() + (200 if mode.startswith("expiring") else 1e9)
        return 503
    payments.append(payment)
    return 200


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.send_response(pay(*self.path.split("/")[1:]))
        self.end_headers()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(payments).encode())


HTTPServer.request_queue_size = 128
HTTPServer(("", 80), Handler).serve_forever()
