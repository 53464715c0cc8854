//! The claims that many example systems share. Each claim applies under the baseline faults.
//!
//! A buggy variant makes the same claim as its correct system, but marks the claim as weakened.

use super::{BASELINE_FAULTS, Claim, Level};

pub(crate) const LINEARIZABLE: &[Claim] =
    &[Claim { level: Level::Linearizable, under: BASELINE_FAULTS, weakened: false }];
pub(crate) const WEAKENED_LINEARIZABLE: &[Claim] = &[Claim { weakened: true, ..LINEARIZABLE[0] }];

pub(crate) const TIMELINE: &[Claim] = &[Claim { level: Level::Timeline, under: BASELINE_FAULTS, weakened: false }];
pub(crate) const WEAKENED_TIMELINE: &[Claim] = &[Claim { weakened: true, ..TIMELINE[0] }];

pub(crate) const EVENTUAL: &[Claim] = &[Claim { level: Level::Eventual, under: BASELINE_FAULTS, weakened: false }];
pub(crate) const WEAKENED_EVENTUAL: &[Claim] = &[Claim { weakened: true, ..EVENTUAL[0] }];
