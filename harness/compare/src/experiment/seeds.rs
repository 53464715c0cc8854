//! Gives each group of runs its own plan seed. The runs of a group are identical until their faults begin, and therefore
//! have the same leader.

/// The number of runs without faults for each seed. The variation between them gives the confidence intervals.
pub(super) const HEALTHY_RUNS: usize = 4;

/// The distance between the plan seeds of two repetitions.
const STRIDE: usize = 1000;

/// Runs that share a plan seed.
#[derive(Clone, Copy)]
pub(super) enum Group {
    /// The run without faults that has this number.
    Healthy(usize),
    Partitions,
    Losses,
    /// The nemesis or the named situation that has this number.
    Nemesis(usize),
    PowerLoss,
    Staleness,
    OwnWrites,
    Convergence,
    Operations,
    Links,
}

impl Group {
    /// Returns the group's plan seed in repetition `seed`.
    pub(super) fn plan_seed(self, seed: u64) -> u64 {
        let position = match self {
            Group::Healthy(number) => number,
            Group::Partitions => HEALTHY_RUNS,
            Group::Losses => HEALTHY_RUNS + 1,
            Group::Nemesis(number) => HEALTHY_RUNS + 2 + number,
            // These count down from the end, so that the number of nemeses does not move them.
            Group::PowerLoss => STRIDE - 1,
            Group::Staleness => STRIDE - 2,
            Group::OwnWrites => STRIDE - 3,
            Group::Convergence => STRIDE - 4,
            Group::Operations => STRIDE - 5,
            Group::Links => STRIDE - 6,
        };
        seed * STRIDE as u64 + position as u64
    }
}
