//! The first screen of `netsplit list`: the main systems and the common faults.

use netsplit_core::registry::Registry;
use netsplit_core::rerun_command::Launcher;

use super::{print_columns, summarize};
use crate::cli::output::{print_info, print_verbatim};

const MAIN_SYSTEMS: [&str; 7] = ["ping-pong", "redis", "quorum", "raft", "crdt", "redis-cache", "redis-failover"];

const COMMON_NEMESES: [&str; 7] = ["partition", "crash", "power-loss", "pause", "skew", "swarm", "none"];

/// The arguments of `list` that show the rest.
const OTHER_LISTS: [(&str, &str); 5] = [
    ("quorum", "the guarantees and parameters of one system"),
    ("systems", "all systems, buggy variants and real servers"),
    ("faults", "all faults"),
    ("workloads", "the operations that clients can perform"),
    ("models", "the models that a history can be checked against"),
];

const NAME_WIDTH: usize = 15;

pub(super) fn print(registry: &Registry) {
    print_info("Systems (parameters follow the name, as in `quorum:r=1:w=3`):");
    let main_systems = MAIN_SYSTEMS.iter().filter_map(|name| registry.system(name).ok());
    for system in registry.own_systems().chain(main_systems) {
        print_columns(system.name, NAME_WIDTH, &summarize(system));
    }

    print_info("\nFaults (`+` combines them, as in `--nemesis partition+crash`):");
    for nemesis in COMMON_NEMESES.iter().filter_map(|name| registry.nemesis(name).ok()) {
        print_columns(nemesis.name, NAME_WIDTH, nemesis.about);
    }

    print_info("\nTo see the rest:");
    for (argument, contents) in OTHER_LISTS {
        print_verbatim(&format!("  {}  {contents}", Launcher::current().command(&format!("list {argument:<9}"))));
    }
}
