"""A service with deliberate bugs, for the tests of the reports of rules. The argument is the role of the process."""
import json
import socket
import socketserver
import sys
import time
from http.server import BaseHTTPRequestHandler

role, values, balances, broken, arrivals = sys.argv[1], {}, {}, [], []


def call(host, method, path):
    with socket.create_connection((host, 80)) as connection:
        connection.sendall(f"{method} {path} HTTP/1.0\r\n\r\n".encode())
        return json.loads(connection.makefile().read().split("\n")[-1])


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, body, headers=""):
        data = json.dumps(body)
        self.wfile.write(f"HTTP/1.0 {status} X\r\n{headers}Content-Length: {len(data)}\r\n\r\n{data}".encode())

    def do_GET(self):
        name, _, key = self.path[1:].partition("/")
        overdrawn = [{"user": user} for user, balance in balances.items() if balance < 0]
        self.respond(200, {"value": values.get(key), "broken": broken, "overdrawn": overdrawn}.get(name))

    def do_POST(self):
        name, *arguments = self.path[1:].split("/")
        if role == "store":
            values[arguments[0]] = arguments[1]
        elif name == "price":
            # The cache is filled once and never invalidated.
            for host in ["db"] if values else ["cache", "db"]:
                values["is cached"] = True
                call(host, "POST", "/set/" + "/".join(arguments))
        elif name == "login":
            balances.setdefault(arguments[0], 1)
            return self.respond(200, None, f"Set-Cookie: user={arguments[0]}; Path=/\r\n")
        elif name == "spend":
            balances[self.headers["Cookie"].removeprefix("user=")] -= 1
        elif name == "take":
            # The first request that runs alone, after two requests have overlapped, breaks the rule.
            if broken:
                return self.respond(409, "broken")
            arrivals.append(time.monotonic())
            time.sleep(0.05)
            gaps = [later - earlier for earlier, later in zip(arrivals, arrivals[1:])]
            if len(gaps) > 1 and min(gaps) < 0.04 and gaps[-1] > 0.3:
                broken.append({"sku": arguments[0]})
        elif name == "reject":
            return self.respond(400, "x" * 300)
        self.respond(200, None)


socketserver.ThreadingTCPServer.request_queue_size = 64
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 80), Handler).serve_forever()
