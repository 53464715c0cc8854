"""`migrate.py ADDRESS ADDRESS ADDRESS` makes a cluster of three. Then it moves a third of the slots each second, to any node."""

import os
import random
import socket
import sys
import time

NODES = sys.argv[1:]
THIRDS = ["0 5460", "5461 10922", "10923 16383"]


def ask(node: str, command: str) -> str:
    """The last line of the answer; empty if there is none."""
    try:
        with socket.create_connection((node, 6379), timeout=1) as connection:
            connection.sendall(f"{command}\r\n".encode())
            return connection.recv(1000).decode().strip().rpartition("\n")[2]
    except OSError:
        return ""


if not os.path.exists("founded"):
    for epoch, (node, third) in enumerate(zip(NODES, THIRDS), start=1):
        while ask(node, f"CLUSTER ADDSLOTSRANGE {third}") != "+OK":
            time.sleep(0.1)
        ask(node, f"CLUSTER SET-CONFIG-EPOCH {epoch}")
    for node in NODES[1:]:
        ask(node, f"CLUSTER MEET {NODES[0]} 6379")
    os.mkdir("founded")
    os.sync()
    time.sleep(5)

while True:
    time.sleep(1)
    third, target = random.choice(THIRDS), ask(random.choice(NODES), "CLUSTER MYID")
    # All but the owner refuse.
    any(ask(node, f"CLUSTER MIGRATESLOTS SLOTSRANGE {third} NODE {target}") == "+OK" for node in NODES)
