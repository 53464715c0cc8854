//! Checks the design against its claims.

use std::time::Duration;

use netsplit::workloads::retarget::RETARGET;

#[test]
fn each_variant_keeps_its_claims() {
    let registry = own_system::registry();

    for name in ["own-system:reads=local", "own-system:reads=primary"] {
        let system = registry.system(name).expect("the parameters are valid");
        let test = netsplit::test(system).registry(registry.clone()).workload(&RETARGET);
        test.nemesis("partition+crash").time_limit(Duration::from_secs(10)).seeds(0..5).run();
    }
}
