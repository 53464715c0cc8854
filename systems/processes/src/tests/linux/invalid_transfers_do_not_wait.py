# Servers with a stale descriptor get an error instead of hanging, and O_NONBLOCK belongs to one open file.
import errno, os, socket, struct, threading
from collections.abc import Callable


def report(name: str, call: Callable[[], object]) -> None:
    try:
        print(name, call())
    except OSError as error:
        print(name, errno.errorcode[error.errno])


reader, writer = os.pipe()
report("write to the read end", lambda: os.writev(reader, [b"x"]))
report("read of the write end", lambda: os.readv(writer, [bytearray(1)]))
report("ioctl on a closed descriptor", lambda: os.tcsetpgrp(900, 0))
report("fstat of a descriptor that the engine reserves", lambda: os.fstat(1022))
report("empty read", lambda: os.read(reader, 0))
report("short read of an eventfd", lambda: os.read(os.eventfd(0), 4))
listener = socket.socket(socket.AF_UNIX)
listener.bind("")
listener.listen()
report("read of a listener", lambda: listener.recv(1))
left, right = socket.socketpair()
report("accept on a connection", left.accept)

os.set_blocking(writer, False)
threading.Timer(0.05, os.write, [writer, b"late"]).start()
report("the other end still blocks", lambda: os.read(reader, 4))
original = os.eventfd(0, os.EFD_NONBLOCK)
report("nonblocking", lambda: os.eventfd_read(original))
os.set_blocking(os.dup(original), True)
threading.Timer(0.05, os.eventfd_write, [original, 7]).start()
report("blocking through a duplicate", lambda: os.eventfd_read(original))

for option in socket.SO_RCVTIMEO, socket.SO_SNDTIMEO:
    left.setsockopt(socket.SOL_SOCKET, option, struct.pack("qq", 0, 20000))
left.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1)
report("receive timeout", lambda: left.recv(1))
report("send timeout", lambda: 0 < left.send(bytes(30000)) < 30000)
report("write timeout", lambda: os.write(left.fileno(), bytes(30000)))
credentials = struct.unpack("3i", left.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
print("peer", credentials == (os.getpid(), os.getuid(), os.getgid()))
