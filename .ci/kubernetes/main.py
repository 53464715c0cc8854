"""Tests the Kubernetes example against a real API server and real Job and CronJob controllers."""

import argparse
import os
import signal
import tempfile
from pathlib import Path

import manifests
import nights
from control_plane import control_plane
from node import Node

EXAMPLE = Path(__file__).resolve().parents[2] / "harness/examples/kubernetes"


def check_example(scratch: Path, netsplit: Path, example: Path, seed_count: int) -> None:
    project = scratch / "project"
    project.mkdir()

    programs = scratch / "bin"
    programs.mkdir()
    (programs / "netsplit").symlink_to(netsplit.resolve(strict=True))
    environment = {"PATH": f"{programs}:{os.defpath}", "HOME": str(scratch), "TMPDIR": str(scratch)}

    with control_plane(scratch / "control-plane") as api:
        manifests.submit(api, example, scratch / "overlay", seed_count)
        manifests.check_schedules(api)
        node = Node(api, scratch / "volumes", project, environment)
        nights.check(nights.Nights(node, scratch / "unsharded", seed_count))


def main() -> None:
    parser = argparse.ArgumentParser(prog=".ci/kubernetes/run", description=__doc__)
    parser.add_argument("netsplit", type=Path, help="the netsplit binary")
    parser.add_argument("--example", type=Path, default=EXAMPLE, help="the directory of the manifests")
    parser.add_argument(
        "--seed-count",
        type=int,
        default=200,
        help="seeds per night; a shard must run long enough to be interrupted (default: %(default)s)",
    )
    arguments = parser.parse_args()

    # SIGTERM stops the servers in the same way as Ctrl-C.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as scratch:
        check_example(Path(scratch), arguments.netsplit, arguments.example, arguments.seed_count)
    print("\nThe Kubernetes example passed.")


if __name__ == "__main__":
    main()
