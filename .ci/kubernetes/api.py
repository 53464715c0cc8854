"""A client for the test's API server. It polls over HTTPS, because starting kubectl each time is expensive."""

import json
import ssl
import subprocess
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

from expectations import TIMEOUT_SECONDS

Json = dict[str, Any]

LOOPBACK = "127.0.0.1"
CORE = "/api/v1/namespaces/default"
BATCH = "/apis/batch/v1/namespaces/default"


@dataclass(frozen=True)
class Api:
    port: int
    token: str
    certificate: Path
    kubeconfig: Path

    def write_kubeconfig(self) -> None:
        cluster = {"server": f"https://{LOOPBACK}:{self.port}", "certificate-authority": str(self.certificate)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": "default"}}],
            "current-context": "test",
        }
        self.kubeconfig.write_text(json.dumps(config))

    def kubectl(self, *arguments: str) -> None:
        options = [f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.kubeconfig.parent / 'cache'}"]
        subprocess.run(["kubectl", *options, *arguments], check=True, timeout=TIMEOUT_SECONDS)

    def request(self, method: str, path: str, body: Json | None = None) -> bytes:
        """Returns the response's body. Raises `OSError` if the request fails or is rejected."""
        content_type = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        context = ssl.create_default_context(cafile=self.certificate)

        with closing(HTTPSConnection(LOOPBACK, self.port, context=context, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request(method, path, json.dumps(body) if body else None, headers)
            response = connection.getresponse()
            content = response.read()

        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {content.decode()}")
        return content

    def get(self, path: str) -> Json:
        resource: Json = json.loads(self.request("GET", path))
        return resource

    def is_ready(self) -> bool:
        try:
            self.request("GET", "/readyz")
            self.request("GET", CORE)
        except OSError:
            return False
        return True
