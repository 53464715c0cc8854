//! Randomized tests that are too slow without optimization. See `harness/CONTRIBUTING.md`.

mod hostile_bytes;
mod plain;
