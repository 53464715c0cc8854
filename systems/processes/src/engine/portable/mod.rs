//! Hides the details that differ between hosts, users and checkouts, so that a run can be replayed elsewhere.
//!
//! | Module | Hides |
//! |---|---|
//! | `limits` | Resource limits, scheduling priorities and the permission to lock memory |
//! | `baseline_cpu` | The CPU features that language runtimes and libraries use |
//! | `initial_stack` | The auxiliary vector. This module also applies the settings of `baseline_cpu`. |
//! | `host_identity` | The inode numbers and timestamps of host files, and their paths in `/proc/<pid>/maps` |
//!
//! The file system's `project_files` module hides the traces that a checkout's location leaves in Python projects.

mod baseline_cpu;
pub(crate) mod host_identity;
mod initial_stack;
pub(crate) mod limits;
