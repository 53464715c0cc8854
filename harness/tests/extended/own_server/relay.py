"""A front end that stores a set in a back end. Both log what they observe, so that tests can check it."""
import http.client, os, signal, socket, sys, time
from socketserver import StreamRequestHandler, ThreadingTCPServer

role, mode = sys.argv[1:3]
items, pool = [], []


def report(*words):
    print(*words, flush=True)


def forward(method, path):
    connection = pool.pop() if pool else http.client.HTTPConnection(back_end, 80, timeout=0.5)
    try:
        connection.request(method, path)
        body = connection.getresponse().read()
    except OSError as error:
        report("call failed:", method, type(error).__name__)
        connection.close()
        return forward(method, path) if mode == "retry" else None
    pool.append(connection)
    return body


def store(method, path):
    if method == "PUT":
        item = int(path[1:])
        if item in items:
            report("duplicate request")
        items.append(item)
    return str(sorted(set(items))).encode()


class Handler(StreamRequestHandler):
    def handle(self):
        try:
            while line := self.rfile.readline():
                while self.rfile.readline().strip():
                    pass
                body = (forward if role == "front" else store)(*line.decode().split()[:2])
                status, body = (b"500 Error", b"") if body is None else (b"200 OK", body)
                self.wfile.write(b"HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        except ConnectionError as error:
            report(role, "saw", type(error).__name__)


def drain(*_):
    report("draining")
    time.sleep(0.6)
    report("drained")
    os._exit(3)


def supervise():
    """Returns in a child process. The parent reacts to the child's death as `mode` specifies."""
    while child := os.fork():
        os.waitpid(child, 0)
        report("child died")
        if mode != "respawn":
            os._exit(int(mode[-1]))


report(role, "started as", os.environ.get("VERSION", "v1"), mode)
signal.signal(signal.SIGTERM, signal.SIG_IGN if mode == "deaf" else drain if mode == "drain" else signal.SIG_DFL)
if mode in ("respawn", "exit0", "exit1"):
    supervise()
back_end = socket.gethostbyname("back1") if mode == "cache" else "back1"
ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer(("", 80), Handler).serve_forever()
