"""A sequence of nights on one volume, and the results that each night must have."""

import json
import subprocess
import time
from pathlib import Path

import cron_job
from api import Json
from cron_job import FAULTY_INDEX, JobResult
from expectations import TIMEOUT_SECONDS, expect_equal
from manifests import CAMPAIGN_FILE, MERGE, SHARDS
from node import Fault, Node

CAMPAIGNS = Path(__file__).parent / "campaigns"


def read_results(directory: Path) -> Json:
    """Reads a campaign's results without their dates, because the test may run across midnight."""
    results: Json = json.loads(
        (directory / "results.json").read_text(),
        object_pairs_hook=lambda pairs: {key: value for key, value in pairs if key not in ("date", "since")},
    )
    return results


def read_runs(directory: Path) -> list[str]:
    return (directory / "runs.jsonl").read_text().splitlines()


class Nights:
    """Runs the example's CronJobs. A night is identified by its scheduled minute, and the next is one minute later."""

    def __init__(self, node: Node, unsharded_dir: Path, seed_count: int) -> None:
        self.node = node
        self.unsharded_dir = unsharded_dir
        self.seed_count = seed_count
        # All nights must be in the past, but within the CronJobs' starting deadlines.
        self.tonight = int(time.time()) // 60 - 8

    def begin(self, claim: str) -> int:
        print(f"\n-- {claim}")
        self.tonight += 1
        return self.tonight

    def merged_dir(self, night: int) -> Path:
        return self.node.directory / f"netsplit-results/nights/{night}/merged"

    def run_shards(self, campaign: str, fault: Fault | None = None) -> JobResult:
        (self.node.project / CAMPAIGN_FILE).write_text((CAMPAIGNS / campaign).read_text())
        job = cron_job.run(self.node, SHARDS, self.tonight, fault)
        expect_equal("the success of the shards", job.succeeded, fault is not Fault.NO_PROJECT)

        # A shard that starts over instead of resuming archives its first attempt.
        expect_equal("the archived attempts", list(self.node.directory.glob("*/nights/*/shards/*/earlier")), [])
        return job

    def run_merge(self, expected_code: int) -> None:
        job = cron_job.run(self.node, MERGE, self.tonight)
        expect_equal("the merge's exit codes", job.exit_codes[0], [expected_code])
        expect_equal("the success of the merge", job.succeeded, expected_code == 0)

    def expect_unsharded_result(self, night: int, previous_night: int) -> None:
        """Checks that a night ran new seeds, and equals a single campaign that is compared with `previous_night`."""
        merged_dir = self.merged_dir(night)
        previous_dir = self.merged_dir(previous_night)
        merged = read_results(merged_dir)
        first_seed = merged["campaign"]["first_seed"]
        previous_end = read_results(previous_dir)["campaign"]["first_seed"] + self.seed_count
        assert first_seed >= previous_end, "the night repeats earlier seeds"

        out = self.unsharded_dir / str(night)
        seeds = f"{first_seed}..{first_seed + self.seed_count}"
        process = subprocess.run(
            ["netsplit", "campaign", CAMPAIGN_FILE, "--seeds", seeds, "--since", previous_dir, "--out", out],
            cwd=self.node.project,
            env=self.node.image_environment,
            stdout=subprocess.DEVNULL,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )

        expect_equal("the merged exit code", merged["exit_code"], process.returncode)
        expect_equal("the merged runs", read_runs(merged_dir), read_runs(out))
        expect_equal("the merged results", merged, read_results(out))
        print(f"night {night} equals an unsharded campaign of seeds {seeds}")


def check(nights: Nights) -> None:
    nights.begin("a night without findings passes")
    nights.run_shards("valid.toml")
    nights.run_merge(expected_code=0)

    incomplete = nights.begin("a shard fails for good, and the merge misses its schedule")
    job = nights.run_shards("valid.toml", Fault.NO_PROJECT)
    expect_equal("the failed shard's exit codes", job.exit_codes[FAULTY_INDEX], [64])

    killed = nights.begin("a killed shard resumes, the merge catches up, and findings fail only the merge")
    job = nights.run_shards("invalid.toml", Fault.KILL)
    expect_equal("the killed shard's exit codes", job.exit_codes[FAULTY_INDEX], [137, 0])
    expect_equal("the retries that the kill used", job.counted_failures, 1)
    nights.run_merge(expected_code=1)
    nights.expect_unsharded_result(killed, previous_night=incomplete)

    results = read_results(nights.merged_dir(incomplete))
    expect_equal("the incomplete night's exit code", results["exit_code"], 2)
    expect_equal("the missing shards", results["missing_shards"], [f"{FAULTY_INDEX + 1}/{len(job.exit_codes)}"])

    nights.begin("a skipped night is inconclusive")
    nights.run_merge(expected_code=2)

    evicted = nights.begin("an evicted shard resumes, and the comparison spans the skipped night")
    job = nights.run_shards("invalid.toml", Fault.EVICT)
    expect_equal("the evicted shard's exit codes", job.exit_codes[FAULTY_INDEX], [130, 0])
    expect_equal("the retries that the eviction used", job.counted_failures, 0)
    nights.run_merge(expected_code=1)
    nights.expect_unsharded_result(evicted, previous_night=killed)
