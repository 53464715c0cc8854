"""The HTTP API of ping-pong. It passes each request to your class in stages.py. You need not change it."""

import sys

import cluster
from cluster import Response
from stages import STAGES

try:
    counter = STAGES[cluster.STAGE]()
except NotImplementedError:
    sys.exit(f"The stage {cluster.STAGE} is not written yet. See stages.py.")


def route(method: str, path: str, _form: dict[str, str]) -> Response:
    """Serves one request of a client."""
    if (method, path) == ("POST", "/ping"):
        return Response(200, str(counter.ping()))
    if method == "GET" and path.startswith("/count/"):
        return Response(200, str(counter.count(path.removeprefix("/count/"))))
    return Response(404)


cluster.serve(route, counter.receive)
