//! The claims and the sets of faults that many example systems share.
//!
//! A buggy variant makes the same claim as its correct system, but marks the claim as weakened.

use super::{BASELINE_FAULTS, Claim, Level, baseline_faults_with, baseline_faults_without};

/// The baseline faults without clock skew, for systems that rely on accurate clocks.
pub(crate) const WITHOUT_SKEW: &[&str] = &baseline_faults_without("skew");

/// The faults under which no message is late, so that an unresponsive node really is down.
pub(crate) const CRASH_ONLY: &[&str] = &["none", "crash", "power-loss", "skew"];

/// The baseline faults, and the operations for which a design needs code of its own.
pub(crate) const WITH_RESIZE: &[&str] = baseline_faults_with!("resize");
pub(crate) const WITH_NEW_DISKS: &[&str] = baseline_faults_with!("replace", "restore");
pub(crate) const WITH_ALL_OPERATIONS: &[&str] = baseline_faults_with!("replace", "restore", "resize");

/// Returns a claim that the system keeps under these fault families.
pub(crate) const fn holds(level: Level, under: &'static [&'static str]) -> Claim {
    Claim { level, under, weakened: false }
}

/// Returns a claim that the system deliberately violates under these fault families.
pub(crate) const fn weakened(level: Level, under: &'static [&'static str]) -> Claim {
    Claim { level, under, weakened: true }
}

pub(crate) const LINEARIZABLE: &[Claim] = &[holds(Level::Linearizable, BASELINE_FAULTS)];
pub(crate) const WEAKENED_LINEARIZABLE: &[Claim] = &[Claim { weakened: true, ..LINEARIZABLE[0] }];

pub(crate) const TIMELINE: &[Claim] = &[holds(Level::Timeline, BASELINE_FAULTS)];
pub(crate) const WEAKENED_TIMELINE: &[Claim] = &[Claim { weakened: true, ..TIMELINE[0] }];

pub(crate) const EVENTUAL: &[Claim] = &[holds(Level::Eventual, BASELINE_FAULTS)];
pub(crate) const WEAKENED_EVENTUAL: &[Claim] = &[Claim { weakened: true, ..EVENTUAL[0] }];

pub(crate) const ALWAYS_LINEARIZABLE: &[Claim] = &[holds(Level::Linearizable, WITH_ALL_OPERATIONS)];
pub(crate) const RESIZABLE_EVENTUAL: &[Claim] = &[holds(Level::Eventual, WITH_RESIZE)];

/// The claims of a variant whose bug needs an operation.
pub(crate) const WEAKENED_BY_REPLACE: &[Claim] = &[weakened(Level::Linearizable, baseline_faults_with!("replace"))];
pub(crate) const WEAKENED_BY_RESIZE: &[Claim] = &[weakened(Level::Linearizable, WITH_RESIZE)];
