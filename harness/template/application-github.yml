# Chaos tests with netsplit. Pull requests run the regression tests. Every night, four shards run new seeds, and their
# merged results are compared with those of the previous night. .ci/netsplit has the commands.
name: netsplit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

# Pass the variables and secrets that your Compose file needs:
# env:
#   API_TOKEN: ${{ secrets.API_TOKEN }}

# The servers come from Ubuntu's packages, so a fixed Ubuntu release keeps their major versions the same.
jobs:
  regressions:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: netsplit
        run: echo "revision=$(sh .ci/netsplit revision)" >> "$GITHUB_OUTPUT"
      - uses: actions/cache@v6
        with:
          path: .netsplit/tools
          key: netsplit-${{ runner.arch }}-${{ steps.netsplit.outputs.revision }}
      - run: sh .ci/netsplit install
      - run: sh .ci/netsplit regressions
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-regressions
          path: netsplit-out/regressions
          overwrite: true

  shard:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: netsplit
        run: echo "revision=$(sh .ci/netsplit revision)" >> "$GITHUB_OUTPUT"
      - uses: actions/cache@v6
        with:
          path: .netsplit/tools
          key: netsplit-${{ runner.arch }}-${{ steps.netsplit.outputs.revision }}
      - run: sh .ci/netsplit install
      - run: sh .ci/netsplit shard ${{ matrix.shard }} ${{ strategy.job-total }} "$GITHUB_RUN_NUMBER"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-shard-${{ matrix.shard }}
          # The artifact contains the shard's directory, so the layout is the same for any number of artifacts.
          path: netsplit-out/shards
          overwrite: true

  merge:
    if: ${{ !cancelled() && github.event_name != 'pull_request' }}
    needs: shard
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    permissions:
      contents: read
      actions: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # Lets the summary list the commits since the previous night.
          fetch-depth: 100
      - id: netsplit
        run: echo "revision=$(sh .ci/netsplit revision)" >> "$GITHUB_OUTPUT"
      - uses: actions/cache@v6
        with:
          path: .netsplit/tools
          key: netsplit-${{ runner.arch }}-${{ steps.netsplit.outputs.revision }}
      - run: sh .ci/netsplit install
      - uses: actions/download-artifact@v8
        with:
          pattern: netsplit-shard-*
          merge-multiple: true
          path: netsplit-out/shards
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
            retry download "$run" "netsplit-out/previous/$run"
            if [ -f "netsplit-out/previous/$run/results.json" ]; then break; fi
            [ -f "netsplit-out/previous/$run/runs.jsonl" ] || rm -rf "netsplit-out/previous/$run"
          done
      # If a download failed, the job fails, but the merge still reports this night's findings.
      - run: sh .ci/netsplit merge "$GITHUB_RUN_ID"
        if: ${{ !cancelled() }}
      # This night lacks the earlier findings, so the next night must download the earlier nights too.
      - name: Mark the night as unfinished
        if: always() && steps.previous.outcome != 'success'
        run: rm -f netsplit-out/nightly/results.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-nightly
          path: netsplit-out/nightly
          overwrite: true
