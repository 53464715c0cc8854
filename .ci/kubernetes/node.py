"""Replaces the scheduler and the kubelet: runs a pod as a local process, and reports its status."""

import os
import signal
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import Path

import container
from api import CORE, Api, Json
from expectations import TIMEOUT_SECONDS, wait_for


class Fault(Enum):
    # The pod receives SIGKILL after its first run.
    KILL = auto()
    # The pod is evicted through the API after its first run.
    EVICT = auto()
    # The pod's working directory does not contain the project.
    NO_PROJECT = auto()


@dataclass(frozen=True)
class Node:
    api: Api
    directory: Path
    # These two fields take the place of the image.
    project: Path
    image_environment: dict[str, str]

    def run(self, pod: Json, fault: Fault | None) -> int:
        """Runs a pending pod, and returns its exit code."""
        name = pod["metadata"]["name"]
        self.api.request(
            "POST", f"{CORE}/pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "local"}}
        )
        self.report(pod, {"phase": "Running"})

        exit_code = self.run_process(pod, fault)
        print(f"pod {name} exited with code {exit_code}")

        state = {"terminated": {"exitCode": exit_code}}
        statuses = [{"name": pod["spec"]["containers"][0]["name"], "state": state}]
        self.report(pod, {"phase": "Failed" if exit_code else "Succeeded", "containerStatuses": statuses})
        return exit_code

    def report(self, pod: Json, status: Json) -> None:
        self.api.request("PATCH", f"{CORE}/pods/{pod['metadata']['name']}/status", {"status": status})

    def run_process(self, pod: Json, fault: Fault | None) -> int:
        mounts = container.mount_volumes(self.api, pod, self.directory)
        old_journals = self.journals()
        process = subprocess.Popen(
            container.command(pod, mounts),
            env=self.image_environment | container.environment(self.api, pod),
            cwd=self.directory if fault is Fault.NO_PROJECT else self.project,
            stdout=subprocess.DEVNULL,
            start_new_session=True,
        )

        try:
            if fault in (Fault.KILL, Fault.EVICT):
                wait_for("the pod's first run", lambda: self.journals() - old_journals, interval_seconds=0.005)
            if fault is Fault.KILL:
                os.killpg(process.pid, signal.SIGKILL)
            if fault is Fault.EVICT:
                self.evict(pod["metadata"]["name"], process.pid)
            status = process.wait(TIMEOUT_SECONDS)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)

        return status if status >= 0 else 128 - status

    def journals(self) -> set[Path]:
        """Returns the journal of every shard that has completed a run."""
        return {path for path in self.directory.glob("*/nights/*/shards/*/runs.jsonl") if path.stat().st_size > 0}

    def evict(self, name: str, pid: int) -> None:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}

        # The pause keeps the shard from finishing during the request.
        os.killpg(pid, signal.SIGSTOP)
        self.api.request("POST", f"{CORE}/pods/{name}/eviction", eviction)
        os.kill(pid, signal.SIGTERM)
        os.killpg(pid, signal.SIGCONT)
