"""Runs etcd, the API server and the Job and CronJob controllers on loopback."""

import secrets
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from api import LOOPBACK, Api
from expectations import wait_for


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server((LOOPBACK, 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


@contextmanager
def server(directory: Path, command: list[str]) -> Iterator[None]:
    """Runs a server until the block ends. Prints the end of its log if it has exited early."""
    log_path = directory / f"{command[0]}.log"
    with log_path.open("w") as log, subprocess.Popen(command, cwd=directory, stdout=log, stderr=log) as process:
        try:
            yield
        finally:
            if process.poll() is not None:
                print(f"{command[0]} exited early:\n{log_path.read_text()[-4000:]}")
            process.kill()


def etcd_command(client_url: str, peer_url: str) -> list[str]:
    return [
        "etcd",
        f"--listen-client-urls={client_url}",
        f"--advertise-client-urls={client_url}",
        f"--listen-peer-urls={peer_url}",
        f"--initial-advertise-peer-urls={peer_url}",
        f"--initial-cluster=default={peer_url}",
    ]


def api_server_command(api: Api, etcd_url: str) -> list[str]:
    return [
        "kube-apiserver",
        f"--etcd-servers={etcd_url}",
        f"--bind-address={LOOPBACK}",
        f"--advertise-address={LOOPBACK}",
        f"--secure-port={api.port}",
        # The endpoint of a Service cannot be a loopback address.
        "--endpoint-reconciler-type=none",
        f"--cert-dir={api.certificate.parent}",
        "--token-auth-file=tokens.csv",
        "--anonymous-auth=false",
        f"--service-account-issuer=https://{LOOPBACK}:{api.port}",
        "--service-account-key-file=accounts.key",
        "--service-account-signing-key-file=accounts.key",
    ]


def controller_command(api: Api) -> list[str]:
    return [
        "kube-controller-manager",
        f"--kubeconfig={api.kubeconfig}",
        "--controllers=cronjob,job,serviceaccount",
        "--leader-elect=false",
        f"--bind-address={LOOPBACK}",
        "--secure-port=0",
    ]


@contextmanager
def control_plane(directory: Path) -> Iterator[Api]:
    """Runs a new control plane, with its state and credentials in `directory`, until the block ends."""
    api_port, etcd_port, peer_port = free_ports(3)
    etcd_url = f"http://{LOOPBACK}:{etcd_port}"
    api = Api(api_port, secrets.token_hex(), directory / "apiserver.crt", directory / "kubeconfig")

    directory.mkdir()
    api.write_kubeconfig()
    (directory / "tokens.csv").write_text(f"{api.token},test,test,system:masters\n")
    subprocess.run(["openssl", "genrsa", "-out", directory / "accounts.key", "2048"], check=True)

    with ExitStack() as servers:
        servers.enter_context(server(directory, etcd_command(etcd_url, f"http://{LOOPBACK}:{peer_port}")))
        servers.enter_context(server(directory, api_server_command(api, etcd_url)))
        wait_for("the API server", api.is_ready)
        servers.enter_context(server(directory, controller_command(api)))
        yield api
