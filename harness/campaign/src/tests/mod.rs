//! The tests that span several stages, and a campaign configuration that the unit tests share.

mod nightly_simulation;

use crate::specification::shard::Shard;
use crate::specification::spec::{Cell, FILE_TYPE, Limits, RunSize, Spec};

/// Returns a configuration with the given numbers of cells and seeds, and seven canary runs.
pub(crate) fn test_spec(cell_count: usize, seed_count: u64) -> Spec {
    let make_cell =
        |number| Cell { system: "redis".into(), workload: "register".into(), nemesis: format!("nemesis-{number}") };
    Spec {
        what: FILE_TYPE.into(),
        netsplit: "0.0.0".into(),
        name: "test".into(),
        cells: (0..cell_count).map(make_cell).collect(),
        cluster: None,
        size: RunSize { nodes: 3, clients: 2, length_ms: 1000, rate: 10, ..RunSize::default() },
        first_seed: 100,
        seeds: Some(seed_count),
        budget_seconds: None,
        rotation: None,
        shard: Shard::default(),
        canary_runs: 7,
        limits: Limits { seconds: 60, memory_mib: 1024 },
        candidates: 10,
    }
}
