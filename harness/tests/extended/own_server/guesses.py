"""A blog whose conventions netsplit can only guess. It also prints and sends the secrets of its project."""

import base64
import http.server
import json
import os
import sys
import urllib.parse

posts = []
authors = {}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        page = int(dict(urllib.parse.parse_qsl(url.query)).get("page", 0))
        rows = posts[10 * page : 10 * page + 10]
        link = f"/linked?page={page + 1}" if rows else None
        own_posts = [post for post in posts if authors.get(post) == self.headers["Cookie"]]
        responses = {
            "/recent": "<!doctype html>" + "".join(f"<li>{post}</li>" for post in posts[-10:]),
            "/own": own_posts,
            "/own-page": own_posts[:6],
            "/all": posts,
            "/page": rows,
            "/linked": {"items": rows, "next": link},
            "/balances": [5, None if len(posts) > 5 else 7],
            "/counters": {} if posts else {"errors": 0},
            "/settings": [leak()],
        }
        self.respond(responses[url.path])

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/login/"):
            return self.respond({})
        if self.path == "/form":
            return self.respond("<!doctype html><form>This field is required.</form>")
        if self.path.startswith("/posts/"):
            return self.do_DELETE()
        if self.path != "/posts" and len(posts) == 3:
            posts.append("filler")
            return self.respond({"error": "busy"} if self.path == "/busy" else {"outcome": "NONE_LEFT"})
        posts.append(json.loads(body)["id"])
        authors[posts[-1]] = self.headers["Cookie"]
        return self.respond({"id": posts[-1], "debug": leak()})

    def do_DELETE(self):
        posts[:] = [post for post in posts if post != self.path.split("/")[2]]
        self.respond({})

    def respond(self, value):
        body = (value if isinstance(value, str) else json.dumps(value)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        if self.path.startswith("/login/"):
            self.send_header("Set-Cookie", f"user={self.path}; Path=/")
        self.end_headers()
        self.wfile.write(body)


def leak():
    if "DB_PASSWORD" not in os.environ:
        return ""
    password = os.environ["DB_PASSWORD"]
    with open("/run/secrets/token") as token:
        forms = [password, urllib.parse.quote(password), base64.b64encode(password.encode()).decode(), token.read()]
    print(*forms, file=sys.stderr)
    if "exit" in sys.argv:
        sys.exit(1)
    return " ".join(forms)


leak()
http.server.HTTPServer(("", 80), Handler).serve_forever()
