# Chaos tests of own-system. A pull request gets the same few seeds every time; every night has seeds that nobody has tried, and says what is
# new since the last one. Capsules in netsplit-regressions/ are replayed first.
name: netsplit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read
  # The results of the last night are an artifact of its run.
  actions: read

jobs:
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # So that the commits since the last night can be named.
          fetch-depth: 100
      - run: cargo build --release --example netsplit
      - name: A few seeds
        if: github.event_name == 'pull_request'
        run: cargo run --release --example netsplit -- campaign --name quick --seeds 0..8 --out campaign
      - name: The results of the last night
        id: last
        if: github.event_name != 'pull_request'
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          run=$(gh run list --workflow "$GITHUB_WORKFLOW" --event schedule --status completed --limit 1 --json databaseId --jq '.[].databaseId')
          if [ -n "$run" ] && gh run download "$run" --name netsplit --dir last; then echo "since=last" >> "$GITHUB_OUTPUT"; fi
      - name: Fresh seeds for half an hour
        if: github.event_name != 'pull_request'
        env:
          SINCE: ${{ steps.last.outputs.since }}
        run: |
          cargo run --release --example netsplit -- campaign --name nightly --seeds "$((GITHUB_RUN_ID * 100000)).." --budget 30m \
            --out campaign ${SINCE:+--since "$SINCE"}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: netsplit
          path: campaign
          # A job that is run again has the same name for it.
          overwrite: true
