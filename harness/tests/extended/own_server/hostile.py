"""A server or client program that misbehaves in the way that its first argument names."""

import os
import socket
import sys
import time

MIB = 1 << 20
TEXT = b"=1+1 <script>x</script> ##[error]x \x1b[31m \xe2\x80\xae \n::error::x\r::warning::x"


def refuse_every_request() -> None:
    listener = socket.create_server(("", 80))
    while True:
        with listener.accept()[0] as connection:
            if connection.recv(9999):
                os.write(2, b"error " + TEXT + b"\n")
                head = b"HTTP/1.1 400 X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(TEXT)
                connection.sendall(head + TEXT)


def main(mode: str) -> None:
    if mode == "refuse":
        refuse_every_request()
    elif mode == "exit":
        os.write(2, b"fatal " + TEXT + b"\n")
        sys.exit(1)
    elif mode == "large-write":
        os.write(1, bytes(257 * MIB))
    elif mode == "large-file":
        os.ftruncate(1, 257 * MIB)
    elif mode == "datagrams":
        sender = socket.socket(type=socket.SOCK_DGRAM)
        while True:
            sender.sendto(bytes(60_000), ("10.0.0.99", 9))
    elif mode == "endless-line":
        while True:
            os.write(1, bytes(MIB))
            time.sleep(0.001)
    elif mode == "many-lines":
        while True:
            os.write(1, b"\n" * 1000)
    time.sleep(1000)


main(sys.argv[1])
