//! Compares a list of fault families that cannot be a `match` with the families of the nemeses.

use netsplit::registry::NEMESES;
use netsplit_nemesis::family::Family;
use netsplit_workloads::presence::FATAL_EVENTS;

#[test]
fn the_presence_checkers_know_every_family_that_kills_a_node() {
    for name in NEMESES.iter().flat_map(|nemesis| nemesis.families) {
        assert_eq!(FATAL_EVENTS.contains(name), Family::kills_nodes(name), "{name}");
    }
}
