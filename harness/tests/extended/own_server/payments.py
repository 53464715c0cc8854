"""An order service and its ledger, for the tests of shrinking. The argument selects the role and the bug."""
import json
import socket
import sys
import threading
import time

mode, paid, batch, is_warm = sys.argv[1], [], [], False


def call_ledger(path):
    with socket.create_connection(("ledger1", 80)) as connection:
        connection.sendall(b"POST %s HTTP/1.1\r\n\r\n" % path.encode())
        connection.recv(1000)


def accept_order(order):
    global is_warm
    if mode == "background":
        # The first request is slow. A crash loses the orders of the last 100 ms.
        if not is_warm:
            is_warm = True
            time.sleep(0.4)
        call_ledger("/note/" + order)
        threading.Timer(0.1, call_ledger, ["/pay/" + order]).start()
    else:
        # A full batch is paid immediately, except for its first order. Other orders are only late.
        batch.append(order)
        if len(batch) == 3:
            paid.extend(batch[1:])
            batch.clear()
        threading.Timer(23, lambda: order in batch and paid.append(order)).start()


def serve(connection):
    while request := connection.recv(1000):
        _, action, order = (request.split()[1].decode() + "/").split("/")[:3]
        if action == "orders":
            accept_order(order)
        elif action == "pay":
            paid.append(order)
        body = json.dumps(paid if action == "paid" else []).encode()
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


listener = socket.create_server(("0.0.0.0", 80))
while True:
    threading.Thread(target=serve, args=[listener.accept()[0]]).start()
