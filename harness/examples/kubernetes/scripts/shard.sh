#!/usr/bin/env bash
# Runs or resumes one shard of a night. netsplit selects the shard from JOB_COMPLETION_INDEX and JOB_COMPLETIONS.
set -euo pipefail
# shellcheck source=SCRIPTDIR/signals.sh
. "$(dirname "$0")/signals.sh"
results=${1:?usage: shard.sh RESULTS_DIR}
if [ ! -w "$results" ]; then
  echo "User $(id -u) cannot write to $results. Run the Job in volume-owner.yaml." >&2
  exit 64
fi

# A CronJob names each Job after its scheduled time, in minutes since 1970. Unlike the clock, that number is the same for
# every pod and every retry.
night=${JOB_NAME##*-}
if [[ ! $night =~ ^[1-9][0-9]{7}$ ]]; then
  echo "The Job's name must end in the minutes since 1970, such as $JOB_NAME-$(($(date +%s) / 60))." >&2
  exit 64
fi
first_seed=$((night * 100000))
out=$results/nights/$night/shards/$JOB_COMPLETION_INDEX

status=0
run_interruptibly netsplit campaign "$CAMPAIGN_FILE" --name nightly --seeds "$first_seed..$((first_seed + SEED_COUNT))" \
  --jobs "$CPU_COUNT" --resume --out "$out" || status=$?

# The merge reports the findings, so a shard fails only if it does not finish.
[ -f "$out/results.json" ] || exit "$status"
