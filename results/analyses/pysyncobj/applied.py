"""On plain Linux, with the default limits: a former leader acknowledges a write that is lost.

`applied.py [WRITES]`: so many of 1 kB are done without it; 6000 if left out.
"""

import os
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf
from pysyncobj.batteries import ReplDict

NODES = ["127.0.0.1:14331", "127.0.0.1:14332", "127.0.0.1:14333"]
WRITES = int(sys.argv[1]) if sys.argv[1:] else 6000
REASONS = {number: name for name, number in vars(FAIL_REASON).items() if name.isupper()}


def start(node: str) -> tuple[SyncObj, ReplDict]:
    values, path = ReplDict(), os.path.join(folder, node)
    conf = SyncObjConf(journalFile=path + ".journal", fullDumpFile=path + ".dump")
    return SyncObj(node, [other for other in NODES if other != node], conf, consumers=[values]), values


with tempfile.TemporaryDirectory() as folder:
    cluster = {node: start(node) for node in NODES}
    cluster[NODES[0]][1].set("first", 1, sync=True)
    leader = cluster[NODES[0]][0].getStatus()["leader"].address
    others = [node for node in NODES if node != leader]
    for node in others:
        cluster[node][0].destroy_synchronous()
    answers: list[str] = []
    cluster[leader][1].set("key", 1, callback=lambda _, reason: answers.append(REASONS[reason]))
    time.sleep(0.5)

    # The leader stands still, while the others go on and compact their logs.
    goes_on = threading.Event()
    cluster[leader][0].addOnTickCallback(goes_on.wait)
    cluster.update({node: start(node) for node in others})
    for number in range(WRITES):
        cluster[others[0]][1].set(number, os.urandom(1000), sync=number % 500 == 0)
    time.sleep(6)
    goes_on.set()

    time.sleep(15)
    holders = sum("key" in values for _, values in cluster.values())
    print(f"the write was answered with {answers}, and is at {holders} of 3 nodes, which have {[len(it[1]) for it in cluster.values()]} keys")
    for raft, _ in cluster.values():
        raft.destroy_synchronous()
