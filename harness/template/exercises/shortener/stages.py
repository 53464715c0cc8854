"""Your link shortener. Write one class for each stage of README.md, and remove its `raise NotImplementedError`.

Each request runs in its own thread, so protect shared data with a `threading.Lock`.
"""

from cluster import Message


class Store:
    """The methods that every stage needs."""

    def create(self, code: str, url: str) -> str:
        """Stores `url` under `code`, unless the code exists. Returns the URL that the code has afterward."""
        raise NotImplementedError

    def update(self, code: str, url: str) -> bool:
        """Changes the URL of an existing code. Returns whether the code exists."""
        raise NotImplementedError

    def read(self, code: str) -> str | None:
        """Returns the URL of `code`, or `None` if the code does not exist."""
        raise NotImplementedError

    def receive(self, message: Message) -> Message:
        """Answers `cluster.call` or `cluster.broadcast` of another node. Only the last two stages need it."""
        raise NotImplementedError


class Memory(Store):
    """Keeps the links in a dictionary."""

    def __init__(self) -> None:
        raise NotImplementedError


class Disk(Store):
    """Also writes each change to a file in the current directory, and reads the file at startup."""

    def __init__(self) -> None:
        raise NotImplementedError


class Redis(Store):
    """Stores nothing itself, and uses `cluster.redis` for every request."""

    def __init__(self) -> None:
        raise NotImplementedError


class Quorum(Store):
    """Stores every link on a majority of the nodes."""

    def __init__(self) -> None:
        raise NotImplementedError


class Crdt(Store):
    """Answers from this node's copy, and merges the copies in the background."""

    def __init__(self) -> None:
        raise NotImplementedError


STAGES: dict[str, type[Store]] = {"memory": Memory, "disk": Disk, "redis": Redis, "quorum": Quorum, "crdt": Crdt}
