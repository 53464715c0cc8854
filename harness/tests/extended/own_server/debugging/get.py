"""Usage: get.py HOST PATH [DELAY]. Prints the body of an HTTP response after DELAY seconds."""

import socket
import sys
import time

host, path, delay = (sys.argv[1:] + ["0"])[:3]
time.sleep(float(delay))
connection = socket.create_connection((host, 80))
connection.send(f"GET {path} HTTP/1.1\r\n\r\n".encode())
print(connection.recv(65536).decode().partition("\r\n\r\n")[2])
