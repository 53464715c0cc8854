#!/usr/bin/env python3
"""Nodes for the tests: `node.py WORKLOAD` keeps its promises, and `node.py WORKLOAD wrong` lacks one rule."""
import json
import os
import select
import sys
import time


class Node:
    """Lines in and out. A node does one thing at a time."""

    def __init__(self):
        self.rest, self.waiting, self.asked = b"", [], 0

    def lines(self, seconds):
        """What has come, after waiting for it so long at most."""
        if b"\n" not in self.rest and select.select([0], [], [], max(seconds, 0))[0]:
            new = os.read(0, 1 << 20)
            if not new:
                sys.exit()
            self.rest += new
        *lines, self.rest = self.rest.split(b"\n")
        return [json.loads(line) for line in lines]

    def send(self, dest, **body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def ask(self, dest, **body):
        """Asks a service; what else comes meanwhile is handled later."""
        self.asked += 1
        self.send(dest, msg_id=self.asked, **body)
        answer, end = None, time.time() + 1
        while answer is None:
            if time.time() >= end:
                raise TimeoutError
            for message in self.lines(end - time.time()):
                if message["body"].get("in_reply_to") == self.asked:
                    answer = message["body"]
                else:
                    self.waiting.append(message)
        return answer

    def run(self, handlers, every=None):
        """Answers requests with what their handlers return, and calls `every` now and then."""
        due = 0
        while True:
            messages, self.waiting = self.waiting, []
            for message in messages or self.lines(due - time.time() if every else 60):
                body, answer = message["body"], None
                if body["type"] == "init":
                    self.name, self.others = body["node_id"], [n for n in body["node_ids"] if n != body["node_id"]]
                    answer = {}
                elif "in_reply_to" not in body:
                    try:
                        answer = handlers[body["type"]](body)
                    except TimeoutError:
                        answer = {"type": "error", "code": 0, "text": "timeout"}
                if answer is not None and "msg_id" in body:
                    self.send(message["src"], **{"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **answer})
            if every and time.time() >= due:
                every()
                due = time.time() + 0.5


node, workload, wrong = Node(), sys.argv[1], sys.argv[2:] == ["wrong"]


def echo():
    last = []

    def answer(body):
        last.append(body["echo"])
        return {"echo": last[-2 if wrong and len(last) > 9 else -1]}

    node.run({"echo": answer})


def unique_ids():
    given = [0]

    def generate(body):
        given[0] += 1
        return {"id": given[0] if wrong else f"{node.name}-{given[0]}"}

    node.run({"generate": generate})


def known(add, element, shown):
    """A set that nodes tell one another: all of it again and again, or wrongly each element once."""
    elements = set()

    def added(body):
        elements.add(body[element])
        if wrong:
            for other in node.others:
                node.send(other, type="tell", elements=[body[element]])
        return {}

    def tell():
        if not wrong:
            for other in node.others:
                node.send(other, type="tell", elements=sorted(elements))

    read = lambda body: {shown: sorted(elements)}
    told = lambda body: elements.update(body["elements"])
    node.run({add: added, "read": read, "tell": told, "topology": lambda body: {}}, tell)


def counter():
    """What each node has added and taken, of which the others know the newest; or wrongly what they heard of once."""
    sums = {}

    def add(body):
        sign = "+" if body["delta"] > 0 else "-"
        key = node.name + sign
        sums[key] = sums.get(key, 0) + abs(body["delta"])
        if wrong:
            for other in node.others:
                node.send(other, type="more", key=key, amount=abs(body["delta"]))
        return {}

    def tell():
        if not wrong:
            for other in node.others:
                node.send(other, type="tell", sums=sums)

    def told(body):
        for key, amount in body["sums"].items():
            sums[key] = max(sums.get(key, 0), amount)

    def more(body):
        sums[body["key"]] = sums.get(body["key"], 0) + body["amount"]

    read = lambda body: {"value": sum(amount if key[-1] == "+" else -amount for key, amount in sums.items())}
    node.run({"add": add, "read": read, "tell": told, "more": more}, tell)


def lin_kv():
    """Asks a service, which wrongly is one that shows old states."""

    def pass_on(body):
        answer = node.ask("seq-kv" if wrong else "lin-kv", **{k: v for k, v in body.items() if k != "msg_id"})
        return {k: v for k, v in answer.items() if k != "in_reply_to"}

    node.run({"read": pass_on, "write": pass_on, "cas": pass_on})


def change(key, first, update):
    """Changes a value of `lin-kv` in one step, or wrongly in two."""
    while True:
        answer = node.ask("lin-kv", type="read", key=key)
        old = answer.get("value", first)
        new, result = update(json.loads(json.dumps(old)))
        if new == old:
            return result
        if wrong:
            node.ask("lin-kv", type="write", key=key, value=new)
            return result
        if node.ask("lin-kv", type="cas", key=key, **{"from": old}, to=new, create_if_not_exists=True)["type"] == "cas_ok":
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

        return {"txn": change("state", {}, run)}

    node.run({"txn": txn})


def kafka():
    def send(body):
        return {"offset": change("log " + body["key"], [], lambda log: (log + [body["msg"]], len(log)))}

    def poll(body):
        logs = {key: node.ask("lin-kv", type="read", key="log " + key).get("value", []) for key in body["offsets"]}
        return {"msgs": {key: list(enumerate(logs[key]))[start:][:50] for key, start in body["offsets"].items()}}

    def commit(body):
        change("committed", {}, lambda all: ({**all, **{k: max(v, all.get(k, 0)) for k, v in body["offsets"].items()}}, 0))
        return {}

    def committed(body):
        offsets = node.ask("lin-kv", type="read", key="committed").get("value", {})
        return {"offsets": {key: offsets[key] for key in body["keys"] if key in offsets}}

    node.run({"send": send, "poll": poll, "commit_offsets": commit, "list_committed_offsets": committed})


{
    "echo": echo,
    "unique-ids": unique_ids,
    "broadcast": lambda: known("broadcast", "message", "messages"),
    "g-set": lambda: known("add", "element", "value"),
    "g-counter": counter,
    "pn-counter": counter,
    "lin-kv": lin_kv,
    "txn-list-append": transactions,
    "txn-rw-register": transactions,
    "kafka": kafka,
}[workload]()
