"""Stores links in a file. It uses only built-in modules, so that it starts quickly."""

import _socket
import _thread
import posix
import time

COPIES = 1
MODE = posix.environ.get(b"FILE_MODE", b"").decode()
is_closed = b"CLOSED" in posix.environ
links = open("/data/links", MODE or "ab", buffering=0)  # noqa: SIM115


def rewrite_file():
    """Keeps the links only in memory for half a second."""
    time.sleep(float(posix.environ[b"EMPTY_AT"]))
    with open("/data/links", "rb") as file:
        old_links = file.read()
    links.truncate(0)
    time.sleep(0.5)
    links.write(old_links)


if b"EMPTY_AT" in posix.environ and links.tell() == 0:
    _thread.start_new_thread(rewrite_file, ())
server = _socket.socket()
server.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
server.bind((b"0.0.0.0", 80))
server.listen(64)
while True:
    client = _socket.socket(fileno=server._accept()[0])
    try:
        method, path = client.recv(4096).split()[:2]
        status, body = 200, b""
        if method == b"GET":
            with open("/data/links", "rb") as file:
                body = b"[" + b",".join(file.read().split()) + b"]"
        elif is_closed and path != b"/0":
            status = 409
        elif MODE:
            is_closed = False
            time.sleep(float(posix.environ.get(b"DELAY", 0)))
            links.write((path[1:] + b"\n") * COPIES)
        else:
            status = 503
        client.sendall(b"HTTP/1.0 %d X\r\n\r\n%s" % (status, body))
    except (OSError, ValueError):
        pass
    client.close()
