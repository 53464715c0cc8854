//! Makes the C library's clocks and random numbers follow a simulation, on Linux with glibc.
//!
//! A program with the feature `deterministic-deps` gets its own `clock_gettime`, `getrandom`, `syscall` and `pthread_create`. They call
//! the real functions, except on the threads of a [`simulate`] call. `mad-turmoil` uses the same technique, but has one
//! seed and one switch for the whole process, whereas netsplit executes several runs at once and next to other tests.
//!
//! | Module | Purpose |
//! |---|---|
//! | `exports` | The replacements of the C functions |
//! | `real` | The original C functions |
//! | `simulation` | The state of a simulation, and the role of each thread in it |
//! | `workers` | Runs the jobs of `spawn_blocking` while the main thread waits |
//! | `watchdog` | Detects a job that waits forever |

#![expect(unsafe_code, reason = "this module defines and calls C functions")]

mod exports;
mod real;
mod simulation;
mod watchdog;
mod workers;

pub(crate) use simulation::{Clocks, simulate};
pub(crate) use watchdog::has_stuck_job;
