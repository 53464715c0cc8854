//! The parameters of the designs that have one Redis server, and the guarantee that follows from them.

use netsplit_runtime::system::parameters::{Consequences, Design, Domain, Parameter, Parameters, REGION, Value};

use super::REDIS;
use super::buggy::REDIS_EVERYSEC;
use crate::system::{Claim, FsyncPolicy, Level, System, baseline_faults_without};

pub(crate) const FSYNC: Parameter = Parameter {
    name: "fsync",
    about: "When Redis syncs its append-only file. With `everysec`, a power loss erases up to a second of writes.",
    domain: Domain::Choice(&["always", "everysec"]),
    default: "always",
};

/// The faults that a server tolerates if it responds before it syncs.
pub(crate) const WITHOUT_POWER_LOSS: &[&str] = &baseline_faults_without("power-loss");

pub(crate) const DESIGN: Design = Design {
    system: REDIS.name,
    parameters: &[FSYNC, REGION],
    presets: &[(REDIS_EVERYSEC.name, Parameters(&[(FSYNC.name, Value::Word("everysec"))]))],
    described_defaults: |_| Parameters::DEFAULTS,
    has_initial_leader: false,
    derive: &|parameters, _| Ok(Consequences::new(if syncs_every_second(parameters) { EVERY_SECOND } else { REDIS })),
};

const EVERY_SECOND: System = System {
    claims: &[Claim { level: Level::Linearizable, under: WITHOUT_POWER_LOSS, weakened: false }],
    redis: Some(FsyncPolicy::EverySecond),
    ..REDIS_EVERYSEC
};

pub(crate) fn syncs_every_second(parameters: Parameters) -> bool {
    parameters.word(&FSYNC) == Some("everysec")
}
