#!/usr/bin/env python3
"""Maelstrom test nodes. `node.py WORKLOAD` runs a correct node, and `node.py WORKLOAD wrong` runs a buggy variant."""
import json
import os
import select
import sys
import time


class Node:
    """A single-threaded node that reads and writes one JSON message per line."""

    def __init__(self):
        self.buffer, self.queued, self.last_id = b"", [], 0

    def receive(self, seconds):
        """Returns the messages that have arrived. Waits up to `seconds` for input."""
        if b"\n" not in self.buffer and select.select([0], [], [], max(seconds, 0))[0]:
            new = os.read(0, 1 << 20)
            if not new:
                sys.exit()
            self.buffer += new
        *lines, self.buffer = self.buffer.split(b"\n")
        return [json.loads(line) for line in lines]

    def send(self, dest, **body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def call(self, dest, **body):
        """Sends a request to a service and returns the response. Other messages are queued in the meantime."""
        self.last_id += 1
        self.send(dest, msg_id=self.last_id, **body)
        response, end = None, time.time() + 1
        while response is None:
            if time.time() >= end:
                raise TimeoutError
            for message in self.receive(end - time.time()):
                if message["body"].get("in_reply_to") == self.last_id:
                    response = message["body"]
                else:
                    self.queued.append(message)
        return response

    def run(self, handlers, on_tick=None):
        """Responds to each request with the result of its handler, and calls `on_tick` every half second."""
        due = 0
        while True:
            messages, self.queued = self.queued, []
            for message in messages or self.receive(due - time.time() if on_tick else 60):
                body, response = message["body"], None
                if body["type"] == "init":
                    self.name, self.peers = body["node_id"], [n for n in body["node_ids"] if n != body["node_id"]]
                    response = {}
                elif "in_reply_to" not in body:
                    try:
                        response = handlers[body["type"]](body)
                    except TimeoutError:
                        response = {"type": "error", "code": 0, "text": "timeout"}
                if response is not None and "msg_id" in body:
                    self.send(message["src"], **{"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **response})
            if on_tick and time.time() >= due:
                on_tick()
                due = time.time() + 0.5


node, workload, is_buggy = Node(), sys.argv[1], sys.argv[2:] == ["wrong"]


def echo():
    last = []

    def handle(body):
        last.append(body["echo"])
        return {"echo": last[-2 if is_buggy and len(last) > 9 else -1]}

    node.run({"echo": handle})


def unique_ids():
    last_id = [0]

    def generate(body):
        last_id[0] += 1
        return {"id": last_id[0] if is_buggy else f"{node.name}-{last_id[0]}"}

    node.run({"generate": generate})


def gossip_set(add, element, read_field):
    """A replicated set. Nodes periodically gossip the whole set. The buggy variant sends each element only once."""
    elements = set()

    def handle_add(body):
        elements.add(body[element])
        if is_buggy:
            for peer in node.peers:
                node.send(peer, type="tell", elements=[body[element]])
        return {}

    def gossip():
        if not is_buggy:
            for peer in node.peers:
                node.send(peer, type="tell", elements=sorted(elements))

    read = lambda body: {read_field: sorted(elements)}
    handle_gossip = lambda body: elements.update(body["elements"])
    node.run({add: handle_add, "read": read, "tell": handle_gossip, "topology": lambda body: {}}, gossip)


def counter():
    """A counter. Nodes gossip each node's total increments and decrements. The buggy variant sends each delta once."""
    sums = {}

    def add(body):
        sign = "+" if body["delta"] > 0 else "-"
        key = node.name + sign
        sums[key] = sums.get(key, 0) + abs(body["delta"])
        if is_buggy:
            for peer in node.peers:
                node.send(peer, type="more", key=key, amount=abs(body["delta"]))
        return {}

    def gossip():
        if not is_buggy:
            for peer in node.peers:
                node.send(peer, type="tell", sums=sums)

    def handle_gossip(body):
        for key, amount in body["sums"].items():
            sums[key] = max(sums.get(key, 0), amount)

    def handle_delta(body):
        sums[body["key"]] = sums.get(body["key"], 0) + body["amount"]

    read = lambda body: {"value": sum(amount if key[-1] == "+" else -amount for key, amount in sums.items())}
    node.run({"add": add, "read": read, "tell": handle_gossip, "more": handle_delta}, gossip)


def lin_kv():
    """Forwards requests to `lin-kv`. The buggy variant uses `seq-kv`, which can return stale values."""

    def forward(body):
        response = node.call("seq-kv" if is_buggy else "lin-kv", **{k: v for k, v in body.items() if k != "msg_id"})
        return {k: v for k, v in response.items() if k != "in_reply_to"}

    node.run({"read": forward, "write": forward, "cas": forward})


def update_value(key, initial, update):
    """Updates a value in `lin-kv` with a compare-and-set. The buggy variant uses an unconditional write instead."""
    while True:
        response = node.call("lin-kv", type="read", key=key)
        old = response.get("value", initial)
        new, result = update(json.loads(json.dumps(old)))
        if new == old:
            return result
        if is_buggy:
            node.call("lin-kv", type="write", key=key, value=new)
            return result
        if node.call("lin-kv", type="cas", key=key, **{"from": old}, to=new, create_if_not_exists=True)["type"] == "cas_ok":
            return result


def transactions():
    def txn(body):
        def run(state):
            done = []
            for f, key, value in body["txn"]:
                if f == "append":
                    state.setdefault(str(key), []).append(value)
                elif f == "w":
                    state[str(key)] = value
                else:
                    value = json.loads(json.dumps(state.get(str(key))))
                done.append([f, key, value])
            return state, done

        return {"txn": update_value("state", {}, run)}

    node.run({"txn": txn})


def kafka():
    def send(body):
        return {"offset": update_value("log " + body["key"], [], lambda log: (log + [body["msg"]], len(log)))}

    def poll(body):
        logs = {key: node.call("lin-kv", type="read", key="log " + key).get("value", []) for key in body["offsets"]}
        return {"msgs": {key: list(enumerate(logs[key]))[start:][:50] for key, start in body["offsets"].items()}}

    def commit(body):
        update_value("committed", {}, lambda all: ({**all, **{k: max(v, all.get(k, 0)) for k, v in body["offsets"].items()}}, 0))
        return {}

    def committed(body):
        offsets = node.call("lin-kv", type="read", key="committed").get("value", {})
        return {"offsets": {key: offsets[key] for key in body["keys"] if key in offsets}}

    node.run({"send": send, "poll": poll, "commit_offsets": commit, "list_committed_offsets": committed})


{
    "echo": echo,
    "unique-ids": unique_ids,
    "broadcast": lambda: gossip_set("broadcast", "message", "messages"),
    "g-set": lambda: gossip_set("add", "element", "value"),
    "g-counter": counter,
    "pn-counter": counter,
    "lin-kv": lin_kv,
    "txn-list-append": transactions,
    "txn-rw-register": transactions,
    "kafka": kafka,
}[workload]()
