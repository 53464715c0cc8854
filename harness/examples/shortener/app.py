"""A link shortener that stores its links in PostgreSQL and caches them in Redis."""

import json
import os
import secrets
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import cache
from postgres import query

CHECKS_CACHE = os.environ["CHECK_CACHE"] == "on"
HAS_ATOMIC_CLAIMS = os.environ["ATOMIC_CLAIMS"] == "on"

INSERT = "INSERT INTO links (code, target) VALUES ($1, $2) ON CONFLICT (code)"

Response = tuple[int, dict[str, str]]
NOT_FOUND: Response = (404, {"error": "no such link"})


def create(code: str, url: str) -> Response:
    if HAS_ATOMIC_CLAIMS:
        row = query(f"{INSERT} DO NOTHING RETURNING id", code, url)
    elif query("SELECT id FROM links WHERE code = $1", code):
        row = None
    else:
        # Another request can insert the code between the check and this statement.
        row = query(f"{INSERT} DO UPDATE SET target = $2 RETURNING id", code, url)
    return (201, {"id": row[0], "code": code}) if row else (409, {"error": "the alias is already in use"})


def resolve(code: str) -> Response:
    # With the version in its key, an entry is never outdated. Without it, an entry is used until it expires.
    key = code
    if CHECKS_CACHE:
        version = query("SELECT version FROM links WHERE code = $1", code)
        if not version:
            return NOT_FOUND
        key = f"{code}:{version[0]}"
    if url := cache.get(key):
        return 302, {"url": url}

    row = query("SELECT target, version FROM links WHERE code = $1", code)
    if not row:
        return NOT_FOUND
    url, current_version = row
    cache.put(f"{code}:{current_version}" if CHECKS_CACHE else code, url)
    return 302, {"url": url}


def update(link_id: str, url: str) -> Response:
    row = query("UPDATE links SET target = $2, version = DEFAULT WHERE id = $1 RETURNING id", link_id, url)
    return (200, {}) if row else NOT_FOUND


def delete(link_id: str) -> Response:
    return (200, {}) if query("DELETE FROM links WHERE id = $1 RETURNING id", link_id) else NOT_FOUND


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # The headers and the body leave in one packet.
    wbufsize = -1

    def do_GET(self) -> None:
        self.respond(lambda: resolve(self.path.removeprefix("/")))

    def do_POST(self) -> None:
        fields = self.read_json()
        self.respond(lambda: create(fields.get("alias") or secrets.token_hex(5), fields["url"]))

    def do_PUT(self) -> None:
        fields = self.read_json()
        self.respond(lambda: update(self.path.removeprefix("/links/"), fields["url"]))

    def do_DELETE(self) -> None:
        self.respond(lambda: delete(self.path.removeprefix("/links/")))

    def read_json(self) -> dict[str, str]:
        return dict(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))

    def respond(self, operation: Callable[[], Response]) -> None:
        try:
            status, fields = operation()
        except OSError as error:
            status, fields = 503, {"error": str(error)}

        body = json.dumps(fields).encode()
        self.send_response(status)
        if status == 302:
            self.send_header("Location", fields["url"])
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    Server(("0.0.0.0", 8000), Handler).serve_forever()
