//! Checks the design against its claims.

use std::time::Duration;

use netsplit::workloads::retarget::RETARGET;

#[test]
fn local_reads_keep_their_claims() {
    check_claims("own-system:reads=local");
}

#[test]
fn primary_reads_keep_their_claims() {
    check_claims("own-system:reads=primary");
}

/// Give each variant its own test, so that the commands in a failure repeat only that variant.
fn check_claims(name: &str) {
    let registry = own_system::registry();
    let system = registry.system(name).expect("the parameters are valid");

    let test = netsplit::test(system).registry(registry).workload(&RETARGET);
    test.nemesis("partition+crash").time_limit(Duration::from_secs(10)).seeds(0..5).run();
}
