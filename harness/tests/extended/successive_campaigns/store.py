# Registers that are stored on the first node. The other nodes forward requests to it. If STALE is set, they serve reads
# from their own memory instead.
import sys, urllib.error, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

STALE = False
address, peers, values = sys.argv[1], sys.argv[2].split(","), {}
first = min([address, *peers])

class Node(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def respond(self, code, body=b""):
        self.send_response(code); self.send_header("Content-Length", str(len(body))); self.end_headers(); self.wfile.write(body)
    def forward(self, method, body=None):
        try:
            with urllib.request.urlopen(urllib.request.Request(f"http://{first}{self.path}", body, method=method), timeout=1) as response:
                self.respond(200, response.read())
        except urllib.error.HTTPError as error: self.respond(error.code)
        except OSError: self.respond(500)
    def do_GET(self):
        if self.path != "/health" and address != first and not STALE: return self.forward("GET")
        value = values.get(self.path)
        self.respond(200 if value is not None or self.path == "/health" else 404, value or b"")
    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        values[self.path] = body
        if address != first: return self.forward("PUT", body)
        self.respond(200)
    def log_message(self, *_): pass

host, port = address.split(":")
ThreadingHTTPServer((host, int(port)), Node).serve_forever()
