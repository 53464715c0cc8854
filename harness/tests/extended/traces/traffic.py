"""Exchanges HTTP, PostgreSQL, bulk TCP and UDP traffic. The argument is `server` or `client`."""

import socket
import struct
import sys
import threading
import time

BULK = b"".join(b"%07d\n" % number for number in range(20000))
BODY = b"x" * 5000


def postgres_message(tag, body):
    return tag + struct.pack(">I", len(body) + 4) + body


def serve_http(connection):
    while connection.recv(1000):
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\n" + BODY)


def serve_postgres(connection):
    ready = postgres_message(b"Z", b"I")
    for response in [postgres_message(b"R", bytes(4)), postgres_message(b"C", b"DELETE 1\0")]:
        connection.recv(1000)
        connection.sendall(response + ready)


def serve_bulk(connection):
    connection.sendall(BULK)


def listen(port, serve):
    listener = socket.create_server(("", port))

    def accept():
        while True:
            with listener.accept()[0] as connection:
                try:
                    serve(connection)
                except OSError:
                    pass

    threading.Thread(target=accept).start()


def request(connection, data, response_bytes):
    connection.sendall(data)
    connection.recv(response_bytes, socket.MSG_WAITALL)


def server():
    for port, serve in [(5432, serve_postgres), (7001, serve_bulk), (80, serve_http)]:
        listen(port, serve)
    with socket.create_connection(("127.0.0.1", 80)) as connection:
        request(connection, b"GET /local HTTP/1.1\r\n\r\n", 5041)
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("", 7002))
    while True:
        data, address = udp.recvfrom(100)
        udp.sendto(data.upper(), address)


def client():
    time.sleep(0.5)
    with socket.create_connection(("peer1", 5432)) as connection:
        request(connection, struct.pack(">II", 16, 3 << 16) + b"user\0a\0\0", 15)
        request(connection, postgres_message(b"Q", b"DELETE FROM t\0"), 20)
    with socket.create_connection(("peer1", 7001)) as connection:
        connection.makefile("rb").read()
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.sendto(b"hello", ("peer1", 7002))
    udp.recv(100)
    with socket.create_connection(("peer1", 80)) as connection:
        for number in range(20):
            request(connection, b"GET /%d HTTP/1.1\r\n\r\n" % number, 5041)
            time.sleep(0.2)


{"server": server, "client": client}[sys.argv[1]]()
