"""A link shortener with the habits of real ones. It is correct unless `HABITS` includes a bug."""

import itertools
import json
import os
import socket
from urllib.parse import parse_qsl, quote

HABITS = os.environ["HABITS"].split()

# The status, the headers and the body.
Response = tuple[int, dict[str, str], str]

journal = open("/tmp/links", "a+")  # noqa: SIM115
os.fsync(os.open("/tmp", os.O_RDONLY))
journal.seek(0)
links: dict[str, str] = dict(json.loads(line) for line in journal if line.endswith("\n"))
has_restarted = bool(links)
cache: dict[str, str] = {}
write_numbers = itertools.count()


def store(code: str, url: str) -> None:
    """Stores a link. An empty URL deletes the link."""
    links[code] = url
    print(json.dumps([code, url]), file=journal, flush=True)
    if "no-sync" not in HABITS:
        os.fsync(journal.fileno())


def create(fields: dict[str, str]) -> Response:
    code = fields.get("alias", "")
    if 0 < len(code) < (9 if "long-aliases" in HABITS else 5):
        return 400, {}, "the alias is too short"
    if code in links and "replaces-alias" not in HABITS:
        if "other-code" not in HABITS:
            return 500, {}, "already in use"
        code = ""

    code = code or os.urandom(4).hex()
    store(code, fields["url"])
    short_url = f"http://sho.rt/{code}"
    return 201, {"Location": short_url}, short_url if "text" in HABITS else json.dumps({"code": code, "id": f"i{code}"})


def resolve(code: str) -> Response:
    url = links.get(code)
    if url and "endless-cache" in HABITS:
        url = cache.setdefault(code, url)
    if not url:
        return (302, {"Location": "/404"}, "") if "error-page" in HABITS else (404, {}, "")
    if "page" in HABITS:
        return 200, {}, f'<html><a href="{url}">Continue</a></html>'
    return 307, {"Location": f"https://out.test/?to={quote(url + '/', safe='')}" if "rewrites" in HABITS else url}, ""


def handle(method: str, path: str, headers: dict[str, str], body: str) -> Response:
    if method == "GET" and "leader" in HABITS and not path.startswith("leader/"):
        return 307, {"Location": f"http://n1/leader/{path}"}, ""
    if method == "GET":
        return resolve(path.removeprefix("leader/"))
    if path == "login":
        return 200, {}, json.dumps({"token": "secret"})
    if "login" in HABITS and headers.get("x-token") != "secret":
        return 401, {}, ""
    if "slow-start" in HABITS and next(write_numbers) < 3:
        return 500, {}, "no such table"
    if "broken-update" in HABITS and method == "PUT" and next(write_numbers) % 9 == 0:
        return 500, {}, "no such column"
    if "rate-limit" in HABITS and len(links) > 5:
        return 429, {}, ""
    if f"stuck-{method}" in HABITS and has_restarted:
        return 503, {}, ""

    fields = json.loads(body) if body.startswith("{") else dict(parse_qsl(body))
    if method == "POST":
        return create(fields)
    if "misses-links" in HABITS and next(write_numbers) % 2 == 0:
        return 404, {}, ""
    if "strict" in HABITS and not links.get(path.removeprefix("i")):
        return 404, {}, ""
    if not (method == "DELETE" and "keeps-deleted" in HABITS):
        store(path.removeprefix("i"), fields.get("url", ""))
    return 200, {}, ""


server = socket.create_server(("0.0.0.0", 80), backlog=128)
while True:
    connection, _ = server.accept()
    connection.settimeout(0.5)
    try:
        with connection, connection.makefile("r", newline="\r\n") as stream:
            method, path, _ = stream.readline().split()
            headers = dict(line.strip().split(": ", 1) for line in iter(stream.readline, "\r\n"))
            status, extra, body = handle(method, path[1:], headers, stream.read(int(headers.get("content-length", 0))))
            extra |= {"Content-Length": str(len(body)), "Connection": "close"}
            head = "".join(f"{name}: {value}\r\n" for name, value in extra.items())
            connection.sendall(f"HTTP/1.1 {status} X\r\n{head}\r\n{body}".encode())
    except (OSError, ValueError):
        pass
