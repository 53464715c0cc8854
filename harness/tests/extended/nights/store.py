# A register that the first node has. The others ask it, or if STALE is set answer reads from their own memory.
import sys, urllib.error, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

STALE = False
address, peers, values = sys.argv[1], sys.argv[2].split(","), {}
first = min([address, *peers])

class Node(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def answer(self, code, body=b""):
        self.send_response(code); self.send_header("Content-Length", str(len(body))); self.end_headers(); self.wfile.write(body)
    def ask(self, method, body=None):
        try:
            with urllib.request.urlopen(urllib.request.Request(f"http://{first}{self.path}", body, method=method), timeout=1) as answer:
                self.answer(200, answer.read())
        except urllib.error.HTTPError as error: self.answer(error.code)
        except OSError: self.answer(500)
    def do_GET(self):
        if self.path != "/health" and address != first and not STALE: return self.ask("GET")
        value = values.get(self.path)
        self.answer(200 if value is not None or self.path == "/health" else 404, value or b"")
    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        values[self.path] = body
        if address != first: return self.ask("PUT", body)
        self.answer(200)
    def log_message(self, *_): pass

host, port = address.split(":")
ThreadingHTTPServer((host, int(port)), Node).serve_forever()
