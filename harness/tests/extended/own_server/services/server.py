"""A set over HTTP that the tests of services run. It exits with status 1 on its third write, CRASH times."""

import json
import os
import socket
import sys

listener = socket.create_server(("", 8000))
print("listening", flush=True)
writes = 0
while True:
    connection, _ = listener.accept()
    with connection:
        request = connection.recv(4096).decode().split()
        if len(request) < 2:
            continue
        with open("items", "a+") as items:
            if request[0] == "PUT":
                writes += 1
                if writes == 3 and "CRASH" in os.environ and not os.path.exists("crashed" + os.environ["CRASH"]):
                    open("crashed2" if os.path.exists("crashed1") else "crashed1", "w").close()
                    sys.exit(1)
                items.write(request[1][1:] + "\n")
            items.seek(0)
            body = json.dumps([int(item) for item in items])
        connection.sendall(f"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
