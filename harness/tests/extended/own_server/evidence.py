"""A shop with a login and a paged list. The argument selects its bug, or the role of a worker."""

import http.server
import json
import os
import sys
import threading
import time
import urllib.request

MODE = sys.argv[1]
STARTED_AT = time.time()
IS_RESTARTED = os.path.exists("started")
open("started", "w").close()
orders, sessions, registers = [], {}, {}


def log_in(body):
    if body.get("password") != "secret":
        return 303, {}, {"Location": "/login"}
    token = f"t{len(sessions)}"
    sessions[token] = time.time() + (1 if MODE.startswith("expire") else 999)
    return 200, {"token": token}, {"Set-Cookie": f"session={token}"} if MODE == "cookies" else {}


def buy(order):
    if MODE.isdigit() and len(orders) > 2:
        print("PoolError: no connection is left", flush=True)
        return int(MODE), {}, {}
    if MODE == "hangs" and int(order) % 100 == 20:
        time.sleep(9999)
    if MODE == "flaky" and int(order) % 10 == 0:
        return 500, {}, {}
    if MODE == "conflict":
        return 409, {}, {}
    if MODE == "loses-late" and time.time() > STARTED_AT + 8:
        return 201, {"id": order}, {}
    orders.extend([order] * (2 if MODE == "twice" else 1))
    if MODE == "late":
        threading.Timer(40, orders.append, [order]).start()
    return 201, {"id": order}, {}


def respond(method, path, token, body):
    if MODE == "warming" and IS_RESTARTED and time.time() < STARTED_AT + 8:
        return 503, {}, {}
    if path == "/login":
        return log_in(body) if method == "POST" else (200, {}, {})
    if path == "/mine":
        return 200, orders if token in sessions else [], {}
    if sessions.get(token, 0) < time.time():
        return int(MODE.partition("-")[2] or 401), {}, {"Location": "/login"}
    extra = len(orders) - len(set(orders))
    match method, *path.split("/")[1:]:
        case "POST", "orders":
            return buy(body["id"])
        case "DELETE", "orders", order if order in orders:
            orders.remove(order)
            return 200, {}, {}
        case "GET", "pages", _ if MODE == "broken-list" and 2 < time.time() - STARTED_AT < 3:
            return 200, {"success": False}, {}
        case "GET", "pages", number if number.isdigit():
            rest = [{"id": order} for order in orders[3 * int(number) :]]
            link = {"Link": f'<{int(number) + 1}>; rel="next"'} if rest[3:] else {}
            return 200, {"orders": rest[:3]}, link
        case "GET", "from-zero", number:
            return 200, {"orders": orders[3 * int(number) :][:3], "total_count": len(orders)}, {}
        case "GET", "range", offset:
            page = orders[int(offset) :][:3]
            return 200 if page or offset == "0" else 416, page, {}
        case "GET", "worth":
            return 200, {"prices": [250] * 10, "total": 2500}, {}
        case "GET", "stats":
            stats = {"extra": extra, "copies": [{"id": 1}] * extra, "skus": ["pen", "ink"], "total": len(orders)}
            return 200, stats, {}
        case "GET", ("stock" | "cache") as table, ("pen" | "ink") as sku:
            return 200, {"left": -extra if (table, sku) == ("stock", "ink") else 0}, {}
        case "GET", "search", sku:
            return 200, {"pen": [{"left": 0}], "ink": [{"left": -extra}]}.get(sku, []), {}
        case _, "kv", key:
            if method == "PUT":
                registers[key] = body["value"]
            return 200, registers.get(key), {}
    return 404, {}, {}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        token = self.headers.get("Token") or self.headers.get("Cookie", "").removeprefix("session=")
        status, result, headers = respond(self.command, self.path, token, body)
        self.send_response_only(status)
        for header in headers.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(json.dumps(result).encode())

    do_POST = do_PUT = do_DELETE = do_GET


time.sleep(2 if MODE == "worker" else 0)
while MODE == "worker":
    time.sleep(0.5)
    urllib.request.urlopen("http://api/login").close()
http.server.HTTPServer.request_queue_size = 64
Server = http.server.ThreadingHTTPServer if MODE == "hangs" else http.server.HTTPServer
Server(("0.0.0.0", 80), Handler).serve_forever()
