//! Sets up the hosts of plans that lack [`Behavior::PromptReplication`] or [`Behavior::LinearSynTimeouts`].

use netsplit_runtime::behavior::Behavior;
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::system::parameters::{BATCHED_REPLICATION, Parameters, Value};

use crate::plan::case::Case;
use crate::system_name::SystemName;
use crate::variant::Variant;

/// Adds the parameter that makes the nodes replicate as they do in the plan's format. A new plan needs none.
pub(super) fn with_older_replication(parameters: Parameters, case: &Case) -> Parameters {
    if case.has(Behavior::PromptReplication) || !replicates_at_once(&case.variant()) {
        return parameters;
    }
    Parameters([parameters.0, &[BATCHED_REPLICATION]].concat().leak())
}

/// Returns whether the variant replicates in batches in format 4, and at once in later formats.
fn replicates_at_once(variant: &Variant) -> bool {
    let value_of =
        |wanted: &str| variant.parameters.0.iter().find(|(name, _)| *name == wanted).map(|(_, value)| *value);
    match SystemName::parse(variant.system.name).base {
        "raft" => value_of("reads") == Some(Value::Word("local")),
        "redis-failover" => value_of("wait").is_some() && value_of(BATCHED_REPLICATION.0).is_none(),
        _ => false,
    }
}

/// Gives the hosts the kernels of the plan's format. In a plan without kernels, the hosts keep turmoil's TCP.
pub(super) fn with_kernels(links: LinkConditions, case: &Case) -> LinkConditions {
    if case.has(Behavior::LinearSynTimeouts) {
        return links.with_kernels();
    }

    let links = links.with_exponential_syn_timers();
    if case.has(Behavior::LossyKernels) {
        links.with_kernels()
    } else if case.has_kernels() {
        links.with_lossless_kernels()
    } else {
        links
    }
}
