# Lints and tests netsplit itself on every supported platform. The tests of real programs are compiled only for x86-64 Linux.
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-26.04, ubuntu-26.04-arm, macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    env:
      # Pinned because each release of clippy adds lints.
      RUSTUP_TOOLCHAIN: 1.100.1
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy --no-self-update
      - name: Install the servers that the tests run
        if: matrix.runner == 'ubuntu-26.04'
        run: .ci/install
      # Ubuntu denies capabilities in unprivileged user namespaces, in which tests compare the network with Linux.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
        if: runner.os == 'Linux'
      - run: cargo clippy --workspace --all-targets --locked -- -D warnings
      - name: Check the API docs and the builds without default features
        if: matrix.runner == 'ubuntu-26.04'
        run: |
          RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked
          for package in netsplit netsplit-testing; do
            cargo clippy -p "$package" --no-default-features --features deterministic-deps --locked -- -D warnings
          done
      - run: cargo test --workspace --locked --no-fail-fast
      - name: Run the extended suite
        if: matrix.runner == 'ubuntu-26.04'
        run: cargo test --profile extended --workspace --locked --no-fail-fast --test 'extended*'
      - name: Run the extended tests that need neither real programs nor Chromium
        if: matrix.runner != 'ubuntu-26.04'
        run: >-
          cargo test --profile extended --workspace --locked --no-fail-fast --test 'extended*'
          -- --skip redis:: --skip browser:: --skip lessons:: --skip playground::
          --skip images:: --skip portable_capsules:: --skip study::limits::a_real_server_
      - run: cargo test --profile extended --locked --no-fail-fast -p netsplit-checker -p netsplit-processes --lib
      - name: Test openraft, tonic and the drop-in modules
        if: matrix.runner == 'ubuntu-26.04'
        working-directory: harness/examples/tokio-libraries
        run: cargo clippy --all-targets --locked -- -D warnings && cargo test --locked --no-fail-fast

  static:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: cargo fmt --all --check
      - run: .ci/lint-scripts
