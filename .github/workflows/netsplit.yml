# Chaos tests of a project that uses netsplit. A pull request gets a quick campaign of fixed seeds, which takes a few minutes
# and says the same every time. Every night a large one, of seeds that nobody has tried, is shared by several machines.
#
# To use it in a project of your own: copy this file, and put in the place of `cargo run --release --locked --` what runs your
# systems: `cargo run --release --` if the project is a binary that calls `netsplit::main`, or `netsplit`, after
# `cargo install`. Capsules in `netsplit-regressions/` are replayed first; here they are in harness/.
name: netsplit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      budget:
        description: How long every machine of the nightly campaign looks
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
      - name: Quick campaign, the same seeds every time
        run: cargo run --release --locked -- campaign --name quick --seeds 0..4 --regressions "$REGRESSIONS" --out campaign
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-quick
          path: campaign
          # A job that is run again has the same name for it.
          overwrite: true

  fresh:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    outputs:
      first: ${{ steps.seeds.outputs.first }}
    steps:
      # A run of a workflow has a number of its own, so no two nights have a seed in common; a second attempt has the same.
      - id: seeds
        name: Choose seeds that nobody has tried
        run: |
          first=$((GITHUB_RUN_ID * 100000))
          echo "first=$first" >> "$GITHUB_OUTPUT"
          echo "the first seed is $first"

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
      - run: cargo build --release --locked
      - name: One of the shards
        env:
          FIRST: ${{ needs.fresh.outputs.first }}
          BUDGET: ${{ inputs.budget || '30m' }}
          NETSPLIT_SHARD_INDEX: ${{ strategy.job-index }}
          NETSPLIT_SHARD_TOTAL: ${{ strategy.job-total }}
        # What is found is said once, by the job that joins the shards; here only a shard that can't be done fails.
        run: |
          code=0
          env -u GITHUB_ACTIONS -u GITHUB_STEP_SUMMARY cargo run --release --locked -- campaign --name nightly \
            --seeds "$FIRST.." --budget "$BUDGET" --regressions "$REGRESSIONS" --out campaign || code=$?
          test -f campaign/results.json || exit "$code"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-shard-${{ matrix.part }}
          path: campaign
          overwrite: true

  merge:
    if: always() && github.event_name != 'pull_request'
    needs: nightly
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      # The results of the last night are an artifact of its run.
      actions: read
      # Issues are printed here. To file and close them, take --dry-run away below, and allow it:
      # issues: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # So that the commits since the last night can be named.
          fetch-depth: 100
      - uses: actions/download-artifact@v8
        with:
          pattern: netsplit-shard-*
          path: shards
      - run: cargo build --release --locked
      - name: The results of the last night
        id: last
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          run=$(gh run list --workflow "$GITHUB_WORKFLOW" --event schedule --status completed --limit 1 --json databaseId --jq '.[].databaseId')
          if [ -n "$run" ] && gh run download "$run" --name netsplit-nightly --dir last; then echo "since=last" >> "$GITHUB_OUTPUT"; fi
      - name: Join the shards
        env:
          GH_TOKEN: ${{ github.token }}
          SINCE: ${{ steps.last.outputs.since }}
        # Without --dry-run the issues are filed, each finding's once, and closed when it is gone.
        run: cargo run --release --locked -- merge shards/* --out campaign --issues --dry-run ${SINCE:+--since "$SINCE"}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit-nightly
          path: campaign
          overwrite: true
