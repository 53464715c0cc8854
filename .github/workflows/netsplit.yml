# Runs netsplit campaigns (batches of chaos tests). Pull requests get a short campaign with fixed seeds, so the result is
# reproducible. The nightly campaign uses new seeds and is sharded across four machines.
#
# This workflow tests netsplit's example systems. For your own project, run `netsplit init --ci github`.
name: netsplit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      budget:
        description: Time limit for each shard of the nightly campaign
        default: 30m

permissions:
  contents: read

env:
  REGRESSIONS: harness/netsplit-regressions

jobs:
  quick:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: cargo build --release --locked
      - name: Run a short campaign with fixed seeds
        run: cargo run --release --locked -- campaign --name quick --seeds 0..4 --regressions "$REGRESSIONS" --out campaign
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-quick
          path: campaign
          # A rerun of the job uploads an artifact with the same name.
          overwrite: true

  fresh:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    outputs:
      first: ${{ steps.seeds.outputs.first }}
    steps:
      # Each workflow run has a unique ID, so each night gets different seeds. A rerun keeps the ID and the seeds.
      - id: seeds
        name: Choose new seeds
        run: |
          first=$((GITHUB_RUN_ID * 100000))
          echo "first=$first" >> "$GITHUB_OUTPUT"
          echo "the first seed is $first"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Build one optimized binary for all shards
        run: rustup component add llvm-tools && .ci/archive target/archive
      - uses: actions/upload-artifact@v7
        with:
          name: netsplit-archive
          path: target/archive
          overwrite: true

  nightly:
    if: github.event_name != 'pull_request'
    needs: fresh
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: netsplit-archive
          path: target/archive
      - run: sudo tar -xzf target/archive/*.tar.gz -C /usr/local/bin --strip-components=1 --wildcards '*/netsplit'
      - name: Run one shard
        env:
          FIRST: ${{ needs.fresh.outputs.first }}
          BUDGET: ${{ inputs.budget || '30m' }}
          NETSPLIT_SHARD_INDEX: ${{ strategy.job-index }}
          NETSPLIT_SHARD_TOTAL: ${{ strategy.job-total }}
        # The merge job reports the findings. This job fails only if the shard does not finish.
        run: |
          code=0
          env -u GITHUB_ACTIONS -u GITHUB_STEP_SUMMARY netsplit campaign --name nightly \
            --seeds "$FIRST.." --budget "$BUDGET" --regressions "$REGRESSIONS" --out "shards/$NETSPLIT_SHARD_INDEX" || code=$?
          test -f "shards/$NETSPLIT_SHARD_INDEX/results.json" || exit "$code"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-shard-${{ matrix.part }}
          path: shards
          overwrite: true

  merge:
    if: always() && github.event_name != 'pull_request'
    needs: nightly
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      # Needed to download the results of the previous night.
      actions: read
      # To open and close GitHub issues, remove --dry-run below and uncomment the next line.
      # issues: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # Needed to list the commits since the previous night.
          fetch-depth: 100
      - uses: actions/download-artifact@v8
        with:
          pattern: netsplit-shard-*
          merge-multiple: true
          path: shards
      - uses: actions/download-artifact@v8
        with:
          name: netsplit-archive
          path: target/archive
      - run: sudo tar -xzf target/archive/*.tar.gz -C /usr/local/bin --strip-components=1 --wildcards '*/netsplit'
      - name: Download the earlier nights, back to the last finished night
        id: previous
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          retry() { "$@" || { sleep 10; "$@"; } || { sleep 60; "$@"; }; }
          list() {
            runs=$(gh api "repos/$GH_REPO/actions/artifacts?name=netsplit-nightly&per_page=100" --jq '[.artifacts[]
              | select(.expired | not) | .workflow_run
              | select(.head_branch == env.GITHUB_REF_NAME and .head_repository_id == .repository_id)
              | .id | select(. < (env.GITHUB_RUN_ID | tonumber))] | unique | reverse | .[]')
          }
          download() {
            gh run download "$1" --name netsplit-nightly --dir "$2" || { rm -rf "$2"; false; }
          }
          retry list
          for run in $runs; do
            retry download "$run" "previous/$run"
            if [ -f "previous/$run/results.json" ]; then break; fi
            [ -f "previous/$run/runs.jsonl" ] || rm -rf "previous/$run"
          done
      # If a download failed, the job fails, but the merge still reports this night's findings.
      - name: Merge the shards
        if: ${{ !cancelled() }}
        env:
          GH_TOKEN: ${{ github.token }}
        # Without --dry-run, netsplit opens one issue per finding and closes the issue when the bug is fixed.
        run: |
          mkdir -p previous
          since=()
          for run in $(find previous -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -n); do since+=(--since "previous/$run"); done
          netsplit merge shards/* --out campaign --issues --dry-run "${since[@]}"
      # This night lacks the earlier findings, so the next night must download the earlier nights too.
      - name: Mark the night as unfinished
        if: always() && steps.previous.outcome != 'success'
        run: rm -f campaign/results.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-nightly
          path: campaign
          overwrite: true
