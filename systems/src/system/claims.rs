//! The claims and the sets of faults that many example systems share.
//!
//! A buggy variant makes the same claim as its correct system, but marks the claim as weakened.

use super::{BASELINE_FAULTS, Claim, Level, baseline_faults_without};

/// The baseline faults without clock skew, for systems that rely on accurate clocks.
pub(crate) const WITHOUT_SKEW: &[&str] = &baseline_faults_without("skew");

/// The faults under which no message is late, so that an unresponsive node really is down.
pub(crate) const CRASH_ONLY: &[&str] = &["none", "crash", "power-loss", "skew"];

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
