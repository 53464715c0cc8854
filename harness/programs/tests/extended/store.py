"""Registers over HTTP: the first node keeps them in a file, and the others pass on what they are asked."""
import http.client, http.server, os, sys

KEEPER = sys.argv[1]  # the address of the first node
IS_KEEPER = sys.argv[2] == "n1"
registers = {}


def answer(method, path, value):
    key = path.strip("/")
    if method == "GET":
        return (200, registers[key]) if key in registers else (404, "")
    registers[key] = value
    journal.write(f"{key} {value}\n")
    journal.flush()
    os.fsync(journal.fileno())
    return 200, ""


def passed_on(method, path, body):
    keeper = http.client.HTTPConnection(KEEPER, 80, timeout=0.5)
    try:
        keeper.request(method, path, body)
        response = keeper.getresponse()
        return response.status, response.read().decode()
    except OSError as error:
        return 503, f"the first node does not answer: {error}"
    finally:
        keeper.close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        status, text = (answer if IS_KEEPER else passed_on)(self.command, self.path, body)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_GET


if IS_KEEPER:
    journal = open("registers", "a+")
    journal.seek(0)
    registers.update(line.split() for line in journal if line.endswith("\n"))
print(f"{len(registers)} registers", flush=True)
http.server.ThreadingHTTPServer(("", 80), Handler).serve_forever()
