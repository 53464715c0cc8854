"""On plain Linux, with the default limits: a former leader does not catch up. `behind.py [WRITES]`, of 1 kB each; 200 if left out."""

import os
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
from pysyncobj import SyncObj, SyncObjConf
from pysyncobj.batteries import ReplDict

NODES = ["127.0.0.1:14321", "127.0.0.1:14322", "127.0.0.1:14323"]
WRITES = int(sys.argv[1]) if sys.argv[1:] else 200


def start(node: str) -> tuple[SyncObj, ReplDict]:
    values = ReplDict()
    conf = SyncObjConf(journalFile=os.path.join(folder, node))
    return SyncObj(node, [other for other in NODES if other != node], conf, consumers=[values]), values


def stop(nodes: list[str]) -> None:
    for node in nodes:
        cluster.pop(node)[0].destroy_synchronous()


with tempfile.TemporaryDirectory() as folder:
    cluster = {node: start(node) for node in NODES}
    cluster[NODES[0]][1].set("first", 1, sync=True)
    leader = cluster[NODES[0]][0].getStatus()["leader"].address
    others = [node for node in NODES if node != leader]
    stop(others)
    cluster[leader][1].set("only in the leader's log", 1)
    time.sleep(0.5)
    stop([leader])

    cluster = {node: start(node) for node in others}
    for number in range(WRITES):
        cluster[others[0]][1].set(number, "x" * 1000)
    cluster[others[0]][1].set("last", 1, sync=True)

    # After another election the leader has to find out where the logs differ.
    stop(others)
    cluster = {node: start(node) for node in NODES}
    time.sleep(30)
    print(f"after 30 s the former leader has {len(cluster[leader][1])} of {len(cluster[others[0]][1])} keys")
    stop(NODES)
