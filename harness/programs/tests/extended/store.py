"""Registers over HTTP. The first node stores them in a file, and the other nodes forward their requests to it."""
import http.client, http.server, os, sys

PRIMARY = sys.argv[1]  # The address of the first node.
IS_PRIMARY = sys.argv[2] == "n1"
registers = {}


def handle_locally(method, path, value):
    key = path.strip("/")
    if method == "GET":
        return (200, registers[key]) if key in registers else (404, "")
    registers[key] = value
    journal.write(f"{key} {value}\n")
    journal.flush()
    os.fsync(journal.fileno())
    return 200, ""


def forward(method, path, body):
    primary = http.client.HTTPConnection(PRIMARY, 80, timeout=0.5)
    try:
        primary.request(method, path, body)
        response = primary.getresponse()
        return response.status, response.read().decode()
    except OSError as error:
        return 503, f"the first node does not answer: {error}"
    finally:
        primary.close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        status, text = (handle_locally if IS_PRIMARY else forward)(self.command, self.path, body)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_GET


if IS_PRIMARY:
    journal = open("registers", "a+")
    journal.seek(0)
    registers.update(line.split() for line in journal if line.endswith("\n"))
print(f"{len(registers)} registers", flush=True)
http.server.ThreadingHTTPServer(("", 80), Handler).serve_forever()
