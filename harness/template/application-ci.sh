#!/bin/sh
# The commands of the netsplit pipeline. Run this script from the root of the repository, on Debian or Ubuntu.
#
#   revision                   Print netsplit's revision, which is the key of its cached binary.
#   install                    Install netsplit, the servers and the project's dependencies.
#   regressions                Run the regression tests and one run without faults.
#   shard INDEX TOTAL NIGHT    Run one shard, with seeds that depend on the number NIGHT.
#   merge NIGHT                Merge the shards, and compare them with the nights that have a lower number.
#
# A shard stops after NETSPLIT_BUDGET (default: 30m), or after the first NETSPLIT_SEED_COUNT seeds of the night.
set -eu
# Change this line to upgrade netsplit.
revision=__REVISION__
runtimes=$PWD/.netsplit/runtimes
tools=$PWD/.netsplit/tools
out=$PWD/netsplit-out
export PATH="$tools/bin:$runtimes/python/bin:$runtimes/node_modules/.bin:$PATH"

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# Installs a tool from PyPI, and runs it.
# shellcheck disable=SC2317,SC2329 # Only Python projects call this function.
python_tool() {
  tool=$1
  shift
  if [ ! -x "$runtimes/$tool/bin/$tool" ]; then
    python3 -m venv "$runtimes/$tool"
    "$runtimes/$tool/bin/pip" install "$tool"
  fi
  "$runtimes/$tool/bin/$tool" "$@"
}

if [ "${1:-}" = install ] && ! grep -sqxF "$revision" "$tools/revision"; then
  cargo install --locked --force --root "$tools" __SOURCE__
  echo "$revision" >"$tools/revision"
fi
cd __PROJECT__

case ${1:-} in
  revision)
    echo "$revision"
    ;;
  install)
    as_root apt-get update
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends __PACKAGES__
    # netsplit does not build images. Install the dependencies of your services, and compile them, here.
    __BUILD__
    ;;
  regressions)
    exec netsplit campaign netsplit.toml --name regressions --nemeses none --seed 0 --shard 1/1 \
      --ignore-sometimes --out "$out/regressions"
    ;;
  shard)
    first=$(($4 * 100000))
    end=$((first + ${NETSPLIT_SEED_COUNT:-100000}))
    # The merge reports the findings, so a shard fails only if it does not finish.
    env -u GITHUB_ACTIONS -u GITHUB_STEP_SUMMARY netsplit campaign netsplit.toml --name nightly \
      --seeds "$first..$end" --budget "${NETSPLIT_BUDGET:-30m}" --shard "$2/$3" --out "$out/shards/$2" ||
      [ -f "$out/shards/$2/results.json" ]
    ;;
  merge)
    night=${2:?the number of the night is missing}
    mkdir -p "$out/previous"
    nights=$(find "$out/previous" -mindepth 1 -maxdepth 1 -name '[0-9]*' -exec basename {} \; | sort -n)

    # A retried job finds its own night here, and perhaps later nights.
    set --
    for earlier in $nights; do
      if [ "$earlier" -lt "$night" ]; then set -- "$@" --since "$out/previous/$earlier"; fi
    done
    [ $# != 0 ] || echo "There are no results of an earlier night, so no earlier finding is checked again."
    status=0
    netsplit merge "$out"/shards/* --out "$out/nightly" "$@" || status=$?

    # The next night takes over the findings, even if this merge did not finish.
    if [ -f "$out/nightly/runs.jsonl" ]; then
      rm -rf "$out/previous/$night"
      cp -R "$out/nightly" "$out/previous/$night"
    fi
    # A finished night has all open findings, so older nights are needed only for retries.
    if [ -f "$out/nightly/results.json" ]; then
      for earlier in $(echo "$nights" | head -n -7); do
        if [ "$earlier" -lt "$night" ]; then rm -rf "$out/previous/$earlier"; fi
      done
    fi
    exit "$status"
    ;;
  *)
    echo "usage: $0 revision | install | regressions | shard INDEX TOTAL NIGHT | merge NIGHT" >&2
    exit 64
    ;;
esac
