//! Checks the design against its claims.

use std::time::Duration;

use netsplit::Exploration;
use netsplit::workloads::retarget::RETARGET;

#[test]
fn local_reads_keep_their_claims() {
    run_random_faults("own-system:reads=local");
}

#[test]
fn primary_reads_keep_their_claims() {
    run_random_faults("own-system:reads=primary");
}

#[test]
fn local_reads_survive_every_single_fault() {
    test("own-system:reads=local").nodes(3).exhaustive().run();
}

#[test]
fn primary_reads_survive_every_single_fault() {
    test("own-system:reads=primary").nodes(3).exhaustive().run();
}

fn run_random_faults(name: &str) {
    test(name).workload(&RETARGET).time_limit(Duration::from_secs(10)).seeds(0..5).run();
}

/// Give each variant its own tests, so that the commands in a failure repeat only that variant.
fn test(name: &str) -> Exploration {
    let registry = own_system::registry();
    let system = registry.system(name).expect("the parameters are valid");
    netsplit::test(system).registry(registry)
}
