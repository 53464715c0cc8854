#!/usr/bin/env bash
# Merges every new night, oldest first, and compares each with the earlier nights, back to the last finished night.
# Exits with the code of the last merge that failed, or with code 2 (inconclusive) if there is no new night.
set -euo pipefail
shopt -s nullglob
# shellcheck source=SCRIPTDIR/signals.sh
. "$(dirname "$0")/signals.sh"
results=${1:?usage: merge.sh RESULTS_DIR}

# Usage: is_new NIGHT_DIR
# A night stays new for the Job that merged it, so that a replacement pod reaches the same verdict.
is_new() {
  [ ! -s "$1/merged-by" ] || [ "$(<"$1/merged-by")" = "$JOB_NAME" ]
}

# Usage: merge_night NIGHT_DIR [OPTION]...
merge_night() {
  local night=$1 status=0
  shift

  # Without this, a retry of the first night would be compared with its own first attempt.
  rm -rf "$night/merged"
  run_interruptibly netsplit merge "$night"/shards/* --jobs "$CPU_COUNT" --out "$night/merged" "$@" || status=$?

  # Kubernetes retries after a signal. Any other failure is final, and must not block later nights.
  [ "$status" -lt 128 ] || exit "$status"
  echo "$JOB_NAME" >"$night/merged-by"
  return "$status"
}

verdict=0
has_new_night=false
since=()
for night in "$results"/nights/*; do
  if is_new "$night"; then
    has_new_night=true
    merge_night "$night" "${since[@]}" || verdict=$?
  fi
  if [ -f "$night/merged/results.json" ]; then
    since=(--since "$night/merged")
  elif [ -f "$night/merged/runs.jsonl" ]; then
    since+=(--since "$night/merged")
  fi
done

if ! "$has_new_night"; then
  echo "No shard has written results since the last merge. Check the CronJob netsplit-shards and its pods." >&2
  exit 2
fi
exit "$verdict"
