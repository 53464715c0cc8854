//! Randomized tests that are too slow without optimization. See `harness/CONTRIBUTING.md`.

mod fast_path;
mod fuzz;
