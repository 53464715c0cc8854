//! Randomized tests that are too slow without optimization. See `harness/CONTRIBUTING.md`.

mod fuzz;
