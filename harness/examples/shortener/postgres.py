"""A minimal PostgreSQL client with a connection pool, so that the example needs no packages.

See "Frontend/Backend Protocol" in the PostgreSQL manual.
"""

import queue
import socket
import struct

ADDRESS = ("db", 5432)
TIMEOUT_SECONDS = 1
PROTOCOL_VERSION = 3 << 16


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack("!i", len(body) + 4) + body


def parse_row(body: bytes) -> list[str]:
    """Returns the columns of a row that has no nulls."""
    columns = []
    offset = 2
    while offset < len(body):
        (length,) = struct.unpack_from("!i", body, offset)
        columns.append(body[offset + 4 : offset + 4 + length].decode())
        offset += 4 + length
    return columns


class Connection:
    def __init__(self) -> None:
        self.socket = socket.create_connection(ADDRESS, TIMEOUT_SECONDS)
        self.reader = self.socket.makefile("rb")
        self.exchange(message(b"", struct.pack("!i", PROTOCOL_VERSION) + b"user\0postgres\0\0"))

    def exchange(self, request: bytes) -> list[str] | None:
        """Sends a request, and returns the last row of the response."""
        self.socket.sendall(request)
        row = None
        while len(header := self.reader.read(5)) == 5:
            kind, length = struct.unpack("!ci", header)
            body = self.reader.read(length - 4)
            if kind == b"E":
                raise OSError(f"PostgreSQL reported an error: {body!r}")
            if kind == b"Z":
                return row
            if kind == b"D":
                row = parse_row(body)
        raise OSError("PostgreSQL closed the connection")


idle_connections: queue.LifoQueue[Connection] = queue.LifoQueue()


def query(sql: str, *parameters: str) -> list[str] | None:
    """Runs one statement, and returns its row if it has one. After an `OSError`, the outcome is unknown."""
    values = b"".join(struct.pack("!i", len(value)) + value for value in map(str.encode, parameters))
    parse = message(b"P", b"\0" + sql.encode() + b"\0\0\0")
    bind = message(b"B", b"\0\0\0\0" + struct.pack("!h", len(parameters)) + values + b"\0\0")
    execute = message(b"E", b"\0\0\0\0\0")

    try:
        connection = idle_connections.get_nowait()
    except queue.Empty:
        connection = Connection()
    # A connection that fails does not return to the pool.
    row = connection.exchange(parse + bind + execute + message(b"S"))
    idle_connections.put(connection)
    return row
