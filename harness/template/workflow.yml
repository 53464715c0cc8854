# Chaos tests of own-system. Pull requests run a few fixed seeds. The nightly job runs new seeds and reports the findings that are new
# since the previous night. Both jobs first replay the regression tests in netsplit-regressions/.
name: netsplit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read
  # Needed to download the previous night's results.
  actions: read

jobs:
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # Lets the summary list the commits since the previous night.
          fetch-depth: 100
      # Commit Cargo.lock, which pins netsplit's revision.
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cargo/git
            ~/.cargo/registry
            target
          key: netsplit-${{ runner.arch }}-${{ hashFiles('Cargo.lock') }}
      - run: cargo build --release --features cli --example netsplit
      - name: Run fixed seeds
        if: github.event_name == 'pull_request'
        run: cargo run --release --features cli --example netsplit -- campaign --name quick --seeds 0..8 --out campaign
      - name: Download the earlier nights, back to the last finished night
        id: previous
        if: github.event_name != 'pull_request'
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
      # If a download failed, the job fails, but the campaign still reports this night's findings.
      - name: Run new seeds for 30 minutes
        if: ${{ !cancelled() && github.event_name != 'pull_request' }}
        run: |
          mkdir -p previous
          since=()
          for run in $(find previous -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -n); do since+=(--since "previous/$run"); done
          cargo run --release --features cli --example netsplit -- campaign --name nightly --seeds "$((GITHUB_RUN_ID * 100000)).." --budget 30m \
            --out campaign "${since[@]}"
      # This night lacks the earlier findings, so the next night must download the earlier nights too.
      - name: Mark the night as unfinished
        if: always() && github.event_name != 'pull_request' && steps.previous.outcome != 'success'
        run: rm -f campaign/results.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-${{ github.event_name == 'pull_request' && 'quick' || 'nightly' }}
          path: campaign
          # A rerun of the job uploads an artifact with the same name.
          overwrite: true
