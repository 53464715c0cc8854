"""Your ping counter. Write one class for each stage of README.md, and remove its `raise NotImplementedError`.

Each request runs in its own thread, so protect shared data with a `threading.Lock`.
"""

from cluster import Message


class Counter:
    """The methods that every stage needs."""

    def ping(self) -> int:
        """Counts one ping of this node, whose name is `cluster.NODE`. Returns its new count."""
        raise NotImplementedError

    def count(self, node: str) -> int:
        """Returns how many pings of `node` this node knows about."""
        raise NotImplementedError

    def receive(self, message: Message) -> Message:
        """Answers `cluster.call` or `cluster.broadcast` of another node. Only the last stage needs it."""
        raise NotImplementedError


class Memory(Counter):
    """Keeps the count in a variable."""

    def __init__(self) -> None:
        raise NotImplementedError


class Disk(Counter):
    """Also writes each ping to a file in the current directory, and reads the file at startup."""

    def __init__(self) -> None:
        raise NotImplementedError


class Crdt(Counter):
    """Also learns the counts of the other nodes in the background."""

    def __init__(self) -> None:
        raise NotImplementedError


STAGES: dict[str, type[Counter]] = {"memory": Memory, "disk": Disk, "crdt": Crdt}
