"""A set of numbers on port 8000. The argument selects a behavior that the simulation could get wrong."""
import ctypes, http.server, mmap, os, socket, sys, threading, time

mode = sys.argv[1]
path = "/app/items" if mode.startswith("bind") else "/data/items"
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 9000))
received = []


def receive():
    while True:
        received.append(udp.recv(100))


def add(item):
    if mode == "multicast":
        udp.sendto(b"hello", ("239.1.1.1", 9000))
    elif mode == "outside" and item.endswith("0"):
        socket.gethostbyname("api.example.invalid")
    elif mode == "flood" and not os.path.exists("/node/crashed"):
        open("/node/crashed", "w").close()
        raise ValueError("a bug")
    elif mode.startswith("files"):
        open(f"{path}.{item}", "w").close()
        if mode == "files-renamed":
            os.rename(f"{path}.{item}", f"/data/renamed.{item}")
        if mode == "files-synced":
            os.fsync(os.open("/data", os.O_RDONLY))
        return
    with open(path, "a") as file:
        print(item, file=file, flush=True)
        if mode != "unsynced":
            os.fsync(file.fileno())


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        try:
            add(self.path[1:])
        except OSError:
            return self.reply(500)
        self.reply(200)

    def do_GET(self):
        if mode.startswith("files"):
            return self.reply(200, "\n".join(name.partition(".")[2] for name in os.listdir("/data") if "." in name).encode())
        self.reply(200, open(path, "rb").read() if mode != "burst" or len(received) == 900 else b"")

    def log_message(self, *_):
        pass


class Server(http.server.HTTPServer):
    def handle_error(self, *_):
        raise


if mode == "worker":
    time.sleep(1)
    address = socket.gethostbyname("web")
    for _ in range(900):
        udp.sendto(b"hello", (address, 9000))
    time.sleep(1e6)
while mode == "bind-reader":
    if os.path.exists(path):
        open(path).read()
    time.sleep(1)
if mode == "mprotect":
    descriptor = os.open("/node/mapped", os.O_CREAT | os.O_RDWR)
    os.ftruncate(descriptor, 4096)
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_void_p
    address = libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_SHARED, descriptor, 0)
    libc.mprotect(ctypes.c_void_p(address), 4096, mmap.PROT_READ | mmap.PROT_WRITE)
if mode == "flood" and not os.path.exists("/node/crashed"):
    print(("x" * 60_000 + "\n") * 150, flush=True)
open(path, "a").close()
os.sync()
threading.Thread(target=receive, daemon=True).start()
Server(("", 8000), Handler).serve_forever()
