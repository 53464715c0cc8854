"""Merges the rustdoc JSON files of the workspace into the description of one crate.

cargo-semver-checks reads one crate at a time, so it cannot follow a re-export to another crate. In the merged crate, each
public crate is a module, and the items of an internal crate are reachable only through the re-exports.

Usage: merge.py released|current DIRECTORY
"""

import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

Json = Any

PUBLIC_CRATES = [
    "netsplit",
    "netsplit_checker",
    "netsplit_nemesis",
    "netsplit_processes",
    "netsplit_runtime",
    "netsplit_systems",
    "netsplit_testing",
    "netsplit_workloads",
]

# An ID is a number under one of these keys, or an element of a list under one of them.
ID_KEYS = {"id", "items", "impls", "fields", "variants", "tuple", "implementations"}
HIDDEN = {"other": "#[doc(hidden)]"}


def renumber(value: Json, new_id: Callable[[int], int], is_id: bool = False) -> Json:
    """Returns a copy of `value` in which every ID is replaced."""
    if isinstance(value, dict):
        return {key: renumber(child, new_id, key in ID_KEYS) for key, child in value.items()}
    if isinstance(value, list):
        return [renumber(child, new_id, is_id) for child in value]
    return new_id(value) if is_id and isinstance(value, int) else value


def merge(crates: dict[str, Json], is_released: bool) -> Json:
    """Returns one crate with the items of all `crates`."""
    ids: dict[tuple[str, ...], int] = {}
    index: dict[int, Json] = {}
    paths: dict[int, Json] = {}
    roots: dict[str, int] = {}

    for name, crate in crates.items():

        def new_id(old_id: int, name: str = name, crate: Json = crate) -> int:
            # All crates agree on the path of an item's definition.
            summary = crate["paths"].get(str(old_id))
            key = (summary["kind"], *summary["path"]) if summary else (name, str(old_id))
            return ids.setdefault(key, len(ids) + 1)

        for old_id, summary in crate["paths"].items():
            paths[new_id(int(old_id))] = summary | {"crate_id": 0 if summary["path"][0] in crates else 1}

        for old_item in crate["index"].values():
            item = renumber(old_item, new_id) | {"links": {}, "docs": None}
            # A released item may be hidden later, so only the release decides which items are internal.
            if HIDDEN in item["attrs"] and not is_released:
                item["attrs"].remove(HIDDEN)
            if item["crate_id"] == 0:
                index[item["id"]] = item
            else:
                index.setdefault(item["id"], item | {"crate_id": 1})

        roots[name] = new_id(crate["root"])
        index[roots[name]]["inner"]["module"]["is_crate"] = False

    public_roots = [root for name, root in roots.items() if name in PUBLIC_CRATES]
    module = {"is_crate": True, "is_stripped": False, "items": public_roots}
    index[0] = index[roots["netsplit"]] | {"id": 0, "name": "workspace", "inner": {"module": module}}
    paths[0] = {"crate_id": 0, "path": ["workspace"], "kind": "module"}
    other_crates = {1: next(iter(crates["netsplit"]["external_crates"].values()))}
    return crates["netsplit"] | {"root": 0, "index": index, "paths": paths, "external_crates": other_crates}


def main() -> None:
    version, directory = sys.argv[1:]
    crates = {path.stem: json.loads(path.read_text()) for path in sorted(Path(directory).glob("*.json"))}
    json.dump(merge(crates, is_released=version == "released"), sys.stdout)


if __name__ == "__main__":
    main()
