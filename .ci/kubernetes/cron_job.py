"""Makes the CronJob controller start a Job now, and runs the pods that the Job controller creates."""

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from api import BATCH, CORE, Api, Json
from expectations import wait_for
from node import Fault, Node

FAULTY_INDEX = 1


@dataclass
class JobResult:
    succeeded: bool = False
    # The exit codes of the pods of each index, in order. A Job that is not indexed has only index 0.
    exit_codes: dict[int, list[int]] = field(default_factory=dict)
    # The number of failed pods that count toward the retry limit.
    counted_failures: int = 0


def trigger(api: Api, name: str, minute: int) -> str:
    """Moves a CronJob's schedule to a recent minute (since 1970), so that it catches up. Returns the Job's name."""
    path = f"{BATCH}/cronjobs/{name}"
    due = datetime.fromtimestamp(minute * 60, UTC)
    wait_for(f"the previous Job of {name}", lambda: not api.get(path)["status"].get("active"))

    last_schedule = due - timedelta(minutes=1)
    api.request("PATCH", f"{path}/status", {"status": {"lastScheduleTime": last_schedule.isoformat()}})
    api.request("PATCH", path, {"spec": {"schedule": f"{due.minute} {due.hour} * * *", "suspend": True}})
    # After a change of the schedule, the controller sleeps until the next future time. A separate update wakes it.
    api.request("PATCH", path, {"spec": {"suspend": False}})

    [job] = wait_for(f"a Job of {name}", lambda: api.get(path)["status"].get("active", []))
    return str(job["name"])


def pending_pods(api: Api, job: str) -> list[Json]:
    return list(api.get(f"{CORE}/pods?labelSelector=job-name={job}&fieldSelector=status.phase=Pending")["items"])


def final_condition(api: Api, job: str) -> str | None:
    for condition in api.get(f"{BATCH}/jobs/{job}")["status"].get("conditions", []):
        if condition["type"] in ("Complete", "Failed"):
            return str(condition["type"])
    return None


def run(node: Node, name: str, minute: int, fault: Fault | None = None) -> JobResult:
    """Runs one Job of a CronJob, one pod at a time. `fault` hits the first pod of `FAULTY_INDEX`."""
    api = node.api
    job = trigger(api, name, minute)
    result = JobResult()

    while not final_condition(api, job):
        wait_for(f"a pod or the end of {job}", lambda: bool(pending_pods(api, job) or final_condition(api, job)))
        for pod in pending_pods(api, job):
            index = int(pod["metadata"]["labels"].get("batch.kubernetes.io/job-completion-index", 0))
            exit_codes = result.exit_codes.setdefault(index, [])
            is_target = index == FAULTY_INDEX and not exit_codes
            exit_codes.append(node.run(pod, fault if is_target else None))

    result.succeeded = final_condition(api, job) == "Complete"
    result.counted_failures = api.get(f"{BATCH}/jobs/{job}")["status"].get("failed", 0)
    return result
