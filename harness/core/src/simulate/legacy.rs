//! Sets up the hosts of plans that lack a [`Behavior`] of the example systems, or [`Behavior::LinearSynTimeouts`].

use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::system::parameters::{
    BATCHED_REPLICATION, FORMAT_10_BUGS, FORMAT_11_RESPONSES, Parameters, REUSED_INCARNATIONS, SILENT_RESTARTS, Value,
};

use crate::config::Behavior;
use crate::plan::case::Case;
use crate::system_name::SystemName;
use crate::variant::Variant;

/// Adds the switches that make the nodes behave as they do in the plan's format. A new plan needs none.
pub(super) fn with_older_switches(parameters: Parameters, case: &Case) -> Parameters {
    let mut switches = Vec::new();
    if !case.has(Behavior::PromptReplication) && replicates_at_once(&case.variant()) {
        switches.push(BATCHED_REPLICATION);
    }
    if !case.has(Behavior::FixedShorteners) {
        switches.push(FORMAT_10_BUGS);
    }
    if !case.has(Behavior::AnnouncedRestarts) {
        switches.push(SILENT_RESTARTS);
    }
    if !case.has(Behavior::UniqueIncarnations) {
        switches.push(REUSED_INCARNATIONS);
    }
    if !case.has(Behavior::ShortenerResponses) {
        switches.push(FORMAT_11_RESPONSES);
    }
    if switches.is_empty() { parameters } else { Parameters([parameters.0, &switches].concat().leak()) }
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
pub(super) fn with_older_tcp(links: LinkConditions, case: &Case) -> LinkConditions {
    let links = links.with_exponential_syn_timers();
    if case.has(Behavior::LossyKernels) {
        links.with_kernels()
    } else if case.has_kernels() {
        links.with_lossless_kernels()
    } else {
        links
    }
}
