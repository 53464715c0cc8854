#!/usr/bin/env python3
"""Usage: .ci/bugs/mutants.py FIRST END. Tests a range of the shuffled viable mutants with 26 default seeds.

cargo-mutants generates the mutants. A build takes longer than a test, so all of them go into one build, and the
environment variable MUTANT enables one. The script edits systems/ during that build, and then restores it.
"""

import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

Mutant = dict[str, Any]

FILES = ["ping_pong/*", "shortener/{redis,quorum,crdt}/*", "shortener/{api,headers,redis_pool}.rs"]
# These files describe a system, or serve only its other variants.
SKIPPED = "{buggy,catalog,hints,parameters,variant}.rs"
SHORTENERS = ["redis", "quorum", "crdt"]
TIMEOUT_SECONDS = 120


def list_mutants() -> list[Mutant]:
    command = ["cargo", "mutants", "--package=netsplit-systems", "--list", "--json", f"--exclude={SKIPPED}"]
    mutants = json.loads(subprocess.check_output(command + [f"--file=systems/src/{file}" for file in FILES]))
    mutants = [mutant for mutant in mutants if mutant["function"]]
    random.Random(0).shuffle(mutants)
    return [mutant | {"number": number} for number, mutant in enumerate(mutants)]


def guarded_body(source: str, mutant: Mutant) -> tuple[int, str]:
    """Returns the offset of the function's body, and a line that runs its mutated copy if the mutant is enabled."""

    def offset(position: dict[str, int]) -> int:
        return sum(map(len, source.splitlines(keepends=True)[: position["line"] - 1])) + position["column"] - 1

    function, change = mutant["function"]["span"], mutant["span"]
    start = source.index("{\n", offset(function["start"])) + 2
    body = source[start : offset(change["start"])] + mutant["replacement"]
    body += source[offset(change["end"]) : offset(function["end"])]
    body = " ".join(line for line in body.splitlines() if not line.lstrip().startswith("//"))

    is_chosen = f'std::env::var("MUTANT").is_ok_and(|number| number == "{mutant["number"]}")'
    is_enabled = f"{{ static ON: std::sync::OnceLock<bool> = std::sync::OnceLock::new(); *ON.get_or_init(|| {is_chosen}) }}"
    return start, f"if {is_enabled} {{ return {{ {body}; }} // mutant {mutant['number']}\n"


def build(mutants: list[Mutant], sources: dict[str, str]) -> list[Mutant]:
    """Builds netsplit with the mutants that compile, and returns them."""
    for file, source in sources.items():
        guards = [guarded_body(source, mutant) for mutant in mutants if mutant["file"] == file]
        for start, guard in sorted(guards, reverse=True):
            source = source[:start] + guard + source[start:]
        Path(file).write_text(source)

    command = ["cargo", "build", "--quiet", "--profile=extended", "--message-format=json"]
    result = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if result.returncode == 0:
        return mutants

    messages = [json.loads(line).get("message", {}) for line in result.stdout.splitlines()]
    errors = [message for message in messages if message.get("level") == "error"]
    quoted_source = json.dumps([[span for span in error["spans"] if span["is_primary"]] for error in errors])
    viable = [mutant for mutant in mutants if f'// mutant {mutant["number"]}"' not in quoted_source]
    if viable == mutants:
        sys.exit("".join(error["rendered"] for error in errors))
    return build(viable, sources)


def test(netsplit: str, mutant: Mutant) -> str:
    systems = [system for system in ["ping-pong", *SHORTENERS] if system in mutant["file"].replace("_", "-")]
    environment = os.environ | {"MUTANT": str(mutant["number"])}
    result = "survived"

    for system in systems or SHORTENERS:
        with tempfile.TemporaryDirectory() as out:
            command = [netsplit, "run", system, "--seeds=0..26", "--fail-fast", "--no-shrink", f"--out={out}"]
            try:
                run = subprocess.run(command, env=environment, capture_output=True, timeout=TIMEOUT_SECONDS, check=False)
            except subprocess.TimeoutExpired:
                return "timeout"
        if run.returncode in (1, 3):
            return "found"
        if run.returncode != 0:
            result = f"exit code {run.returncode}"
    return result


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    first, end = map(int, sys.argv[1:])
    os.chdir(Path(__file__).resolve().parents[2])

    # A function that returns `impl Trait` cannot have two bodies.
    mutants = [mutant for mutant in list_mutants() if "impl " not in mutant["function"]["return_type"]]
    sources = {mutant["file"]: Path(mutant["file"]).read_text() for mutant in mutants}
    try:
        viable = build(mutants, sources)
    finally:
        for file, source in sources.items():
            Path(file).write_text(source)

    netsplit = shutil.move("target/extended/netsplit", "target/mutated-netsplit")
    for mutant in viable[first:end]:
        print(test(netsplit, mutant), mutant["number"], mutant["name"], sep="\t", flush=True)


if __name__ == "__main__":
    main()
