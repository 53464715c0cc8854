"""A minimal Redis client for a cache. A failure counts as a miss."""

import queue
import socket

ADDRESS = ("cache", 6379)
TIMEOUT_SECONDS = 0.2
LIFETIME_MS = 500

idle_connections: queue.LifoQueue[socket.socket] = queue.LifoQueue()


def call(*words: str) -> str | None:
    """Sends a command, and returns the reply if it is a string."""
    encoded_words = (b"$%d\r\n%s\r\n" % (len(word), word) for word in map(str.encode, words))
    try:
        try:
            connection = idle_connections.get_nowait()
        except queue.Empty:
            connection = socket.create_connection(ADDRESS, TIMEOUT_SECONDS)
        connection.sendall(b"*%d\r\n" % len(words) + b"".join(encoded_words))
        with connection.makefile("rb") as reader:
            header = reader.readline()
            length = int(header[1:]) if header.startswith(b"$") else -1
            reply = reader.read(length + 2) if length >= 0 else b""
    except OSError:
        return None

    if header:
        idle_connections.put(connection)
    return reply[:-2].decode() if reply.endswith(b"\r\n") else None


def get(key: str) -> str | None:
    return call("GET", key)


def put(key: str, value: str) -> None:
    call("SET", key, value, "PX", str(LIFETIME_MS))
