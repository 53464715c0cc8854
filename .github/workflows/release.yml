# Publishes prebuilt binaries. Pushing a tag such as v0.3.0 creates a release with an archive and a SHA-256 file for each platform.
# The file names follow the convention of `cargo binstall`. Only the x86_64-unknown-linux-gnu archive has been tested.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  check:
    runs-on: ubuntu-26.04
    timeout-minutes: 240
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # `cargo install --git` clones this checkout, so it needs the full history.
          fetch-depth: 0
      - name: Check that the tag matches the crate version
        run: grep -qx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      # The same version as in test.yml, because each release of clippy adds lints.
      - run: |
          rustup toolchain install 1.100.1 --profile minimal --component clippy,rustfmt,llvm-tools --no-self-update
          rustup default 1.100.1
      # Ubuntu denies capabilities in unprivileged user namespaces, in which tests compare the network with Linux.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/release

  release:
    needs: check
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes

  archive:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        include:
          # Build in an older distribution than the runner's, so that the binary also runs with an older glibc.
          - { runner: ubuntu-26.04, image: "rust:1-bookworm", tested: true }
          - { runner: ubuntu-26.04-arm, image: "rust:1-bookworm", tested: false }
          - { runner: macos-latest, tested: false }
    runs-on: ${{ matrix.runner }}
    continue-on-error: ${{ !matrix.tested }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - if: ${{ !matrix.image }}
        run: rustup component add llvm-tools && .ci/archive target/archive
      - if: ${{ matrix.image }}
        run: |
          docker run --rm --volume "$PWD:/work" --workdir /work ${{ matrix.image }} \
            sh -c 'rustup component add llvm-tools && .ci/archive target/archive'
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh release upload "$GITHUB_REF_NAME" target/archive/* --clobber
