"""An order service with deliberate bugs, for the tests of checks. The argument selects the bug."""
import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

bug = sys.argv[1]
orders, paid, stock = [], [], {"left": 5}


def pay(order):
    if bug != "lose" or len(orders) < 2 or order != orders[1]:
        paid.append({"order": order})
    if bug == "duplicate":
        threading.Timer(2, paid.append, [{"order": order}]).start()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, body):
        data = json.dumps(body).encode()
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(data), data))

    def do_POST(self):
        order = self.path.split("/")[-1]
        if stock["left"] <= 0 and bug != "oversell":
            if bug == "keep-refused":
                paid.append({"order": order})
            return self.answer(409, "sold out")
        stock["left"] -= 1
        orders.append(order)
        threading.Timer(3, pay, [order]).start()
        self.answer(201, order)

    def do_GET(self):
        name, _, key = self.path[1:].partition("/")
        if name == "cached":
            return self.answer(200, {"order": "stale" if bug == "stale" else key})
        if name == "order":
            return self.answer(200, {"order": key})
        pages = {"orders": orders, "paid": paid, "stock": stock}
        self.answer(200 if name in pages else 404, pages.get(name))


ThreadingHTTPServer(("0.0.0.0", 80), Handler).serve_forever()
