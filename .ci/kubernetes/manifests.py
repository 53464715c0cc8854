"""Submits the example's manifests, and checks the settings that a short test cannot exercise."""

import json
import shutil
from pathlib import Path

from api import BATCH, Api, Json

SHARDS = "netsplit-shards"
MERGE = "netsplit-merge"
CAMPAIGN_FILE = "nightly.toml"


def submit(api: Api, example: Path, overlay: Path, seed_count: int) -> None:
    """Applies the example with the test's settings. The CronJobs stay suspended until the test triggers them."""
    settings = [f"CAMPAIGN_FILE={CAMPAIGN_FILE}", f"SEED_COUNT={seed_count}"]
    suspend = [{"op": "add", "path": "/spec/suspend", "value": True}]
    kustomization = {
        "resources": ["example"],
        "configMapGenerator": [{"name": "netsplit-settings", "behavior": "merge", "literals": settings}],
        "patches": [{"target": {"kind": "CronJob"}, "patch": json.dumps(suspend)}],
    }
    shutil.copytree(example, overlay / "example")
    (overlay / "kustomization.yaml").write_text(json.dumps(kustomization))

    api.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
    api.kubectl("apply", "--validate=strict", "--warnings-as-errors", "--kustomize", str(overlay))


def start_seconds(cron_job: Json) -> int:
    minute, hour, *days = cron_job["schedule"].split()
    assert days == ["*", "*", "*"], "the schedule is not nightly"
    return int(hour) * 3600 + int(minute) * 60


def latest_end_seconds(cron_job: Json) -> int:
    job = cron_job["jobTemplate"]["spec"]
    latest_start = start_seconds(cron_job) + cron_job["startingDeadlineSeconds"]
    return int(latest_start + job["activeDeadlineSeconds"] + job["template"]["spec"]["terminationGracePeriodSeconds"])


def check_schedules(api: Api) -> None:
    shards = api.get(f"{BATCH}/cronjobs/{SHARDS}")["spec"]
    merge = api.get(f"{BATCH}/cronjobs/{MERGE}")["spec"]
    assert latest_end_seconds(shards) < start_seconds(merge), "the merge can start before the shards end"
    assert latest_end_seconds(merge) < start_seconds(shards) + 24 * 3600, "the merge can overlap with the next night"
