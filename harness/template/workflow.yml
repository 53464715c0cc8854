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
      - name: Download the previous night's results
        id: last
        if: github.event_name != 'pull_request'
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          runs=$(gh run list --workflow "$GITHUB_WORKFLOW" --event schedule --status completed --json databaseId --jq '.[].databaseId')
          for run in $runs; do
            if gh run download "$run" --name netsplit --dir last && [ -f last/results.json ]; then
              echo "since=last" >> "$GITHUB_OUTPUT"
              break
            fi
            rm -rf last
          done
      - name: Run new seeds for 30 minutes
        if: github.event_name != 'pull_request'
        env:
          SINCE: ${{ steps.last.outputs.since }}
        run: |
          cargo run --release --features cli --example netsplit -- campaign --name nightly --seeds "$((GITHUB_RUN_ID * 100000)).." --budget 30m \
            --out campaign ${SINCE:+--since "$SINCE"}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit
          path: campaign
          # A rerun of the job uploads an artifact with the same name.
          overwrite: true
