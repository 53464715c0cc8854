//! Resource limits for plans. A plan may be untrusted, so its sizes, times and names are validated before anything
//! runs.

use netsplit_nemesis::Step;
use serde_json::Value;

use crate::deployment::MAX_NODES;
use crate::plan::{BadConfig, Config, Plan, to_millis};
use crate::registry::Registry;

/// The failed requests that prove a node unavailable. Fewer can come from connections that broke in an earlier fault.
pub const MIN_FAILURES: usize = 5;

pub(crate) const MAX_CLIENTS: u64 = 10_000;
pub(crate) const MAX_LENGTH_MS: u64 = 24 * 60 * 60 * 1000;
pub(crate) const MAX_OPERATIONS: u64 = 10_000_000;
/// The limit for a new plan. Each operation needs about 4 kB of memory, so such a run needs about 8 GB.
const MAX_GENERATED_OPERATIONS: u64 = 2_000_000;
/// The maximum number of operations, multiplied by the maximum length of a transaction.
pub(crate) const MAX_MICRO_OPS: u64 = 4 * MAX_OPERATIONS;
/// A link can have a hundred latencies.
const MAX_LATENCIES: u64 = 50 * (MAX_NODES + 2) * (MAX_NODES + 2);
const MAX_FAULTS: u64 = 10_000;
const MAX_FAULT_ACTIVATIONS: u64 = 1_000_000;
/// The upper limit for the settle time, the recovery time and the request timeout.
const MAX_WAIT_MS: u64 = 60 * 60 * 1000;
/// The maximum cost of a run, measured in hosts × ticks. A run of this size takes about ten minutes.
const MAX_HOST_TICKS: u64 = 250_000_000;
const MAX_NAME_BYTES: u64 = 256;

/// The names of the nemeses include every small threshold.
const MAX_NEMESES_BYTES: u64 = 16 << 10;
/// The maximum size of an operation's argument. It is large enough to hold a whole transaction.
const MAX_ARGUMENT_BYTES: u64 = 64 << 10;
/// The number of times that a fault may mention each host, in addition to once per link.
const MAX_MENTIONS_PER_HOST: u64 = 4;

/// Checks that `value` is in the given inclusive range. The error names the quantity that is out of range.
pub(crate) fn check_range(label: &'static str, value: u64, min: u64, max: u64) -> Result<(), BadConfig> {
    if (min..=max).contains(&value) {
        Ok(())
    } else {
        Err(BadConfig::Size { what: label, value, least: min, most: max })
    }
}

impl Config {
    /// Checks the sizes against the limits. This precedes the generation of a plan, which could exhaust the memory.
    pub fn validate(&self, registry: &Registry) -> Result<(), BadConfig> {
        let length_ms = to_millis(self.time_limit);
        check_range("the number of nodes", self.nodes as u64, 1, MAX_NODES)?;
        check_range("the number of clients", self.clients as u64, 1, MAX_CLIENTS)?;
        check_range("the duration in milliseconds", length_ms, 100, MAX_LENGTH_MS)?;
        check_range("the highest latency in milliseconds", self.latency.most_ms, self.latency.least_ms, 60_000)?;
        check_range("the rate", u64::from(self.rate), 1, 100_000)?;

        let operation_count = u64::from(self.rate) * length_ms / 1000;
        check_range(
            "the number of operations (--rate × --duration, at 4 kB of memory each)",
            operation_count,
            0,
            MAX_GENERATED_OPERATIONS,
        )?;

        // A cluster that was built in code or read from a campaign directory has not been validated yet.
        let deployment = registry.deployment();
        if let Some(reason) =
            deployment.node_kind().validation_error().or_else(|| deployment.check_node_count(self.nodes).err())
        {
            return Err(BadConfig::Inconsistent(reason));
        }

        let step_count = operation_count * deployment.max_steps_per_operation();
        check_range("operations × the maximum transaction length", step_count, 0, MAX_MICRO_OPS)
    }
}

/// Checks all sizes, times and string lengths in `plan` against the limits.
pub(crate) fn check_plan(plan: &Plan) -> Result<(), BadConfig> {
    if plan.format != super::FORMAT {
        let (format, expected) = (plan.format, super::FORMAT);
        return Err(BadConfig::Inconsistent(format!(
            "the plan has format {format} instead of {expected}; read a stored plan with `Capsule::read`, which converts it"
        )));
    }
    check_range("the number of nodes", len_u64(&plan.nodes), 1, MAX_NODES)?;
    check_range("the number of clients", len_u64(&plan.scripts), 1, MAX_CLIENTS)?;
    let latency_count = plan.latencies.iter().map(|link| len_u64(link.ms.choices()).max(1)).sum();
    check_range("the number of latencies", latency_count, 0, MAX_LATENCIES)?;
    check_times(plan)?;
    check_operations(plan)?;
    check_fault_count(&plan.schedule)?;
    check_range(
        "the length of the nemesis's name in bytes",
        plan.nemeses_and_thresholds().len() as u64,
        0,
        MAX_NEMESES_BYTES,
    )?;
    let activation_count =
        plan.schedule.iter().map(|step| step.active_interval_count(plan.length_ms)).fold(0, u64::saturating_add);
    check_range("the number of fault activations", activation_count, 0, MAX_FAULT_ACTIVATIONS)?;
    plan.schedule.iter().try_for_each(|step| check_fault(step, len_u64(&plan.nodes) + 2))
}

pub(super) fn check_fault_count(schedule: &[Step]) -> Result<(), BadConfig> {
    check_range("the number of faults", len_u64(schedule), 0, MAX_FAULTS)
}

fn check_times(plan: &Plan) -> Result<(), BadConfig> {
    check_range("the tick in milliseconds", plan.tick_ms, 1, 1000)?;
    check_range("the length of the run in milliseconds", plan.length_ms, 1, MAX_LENGTH_MS)?;
    check_range("the startup timeout in milliseconds", plan.start_ms, 0, plan.length_ms)?;
    check_range("the settle time in milliseconds", plan.quiet_ms, 0, MAX_WAIT_MS)?;
    check_range("the recovery time in milliseconds", plan.recovery_ms, 1, MAX_WAIT_MS)?;
    check_range("the request timeout in milliseconds", plan.deadline_ms, 1, MAX_WAIT_MS)?;
    // The rules wait concurrently, so only the longest wait adds to the cost.
    let waits = plan.deployment.waits(plan);
    let tick_count = plan.latest_end_of_clients_ms(&waits).saturating_add(to_millis(waits.slowest_rule)) / plan.tick_ms;
    check_host_ticks(tick_count, plan.nodes.len())
}

/// Checks the cost of a run that simulates `tick_count` steps of the nodes, Redis and the clients.
pub(super) fn check_host_ticks(tick_count: u64, node_count: usize) -> Result<(), BadConfig> {
    check_range(
        "the size of the run (hosts × ticks, which grows with the nodes, the duration and the timeouts)",
        tick_count.saturating_mul(node_count as u64 + 2),
        0,
        MAX_HOST_TICKS,
    )
}

fn check_operations(plan: &Plan) -> Result<(), BadConfig> {
    let script_op_count = plan.scripted_op_count() as u64;
    let final_ops_per_node = plan.final_ops().map(|op| len_u64(&op.args).max(1)).sum::<u64>();
    let final_op_count = final_ops_per_node.saturating_mul(len_u64(&plan.finale_nodes));
    let total_op_count = script_op_count.saturating_add(final_op_count).saturating_add(len_u64(&plan.setup));
    check_range("the number of operations", total_op_count, 0, MAX_OPERATIONS)?;
    // A client sleeps until its next operation is due, even if that time is after the main phase.
    let latest_ms = plan.length_ms + plan.recovery_ms;
    for at_ms in plan.op_starts_ms() {
        check_range("the time of an operation in milliseconds", at_ms, 0, latest_ms)?;
    }
    for op in plan.ops().chain(&plan.setup) {
        check_range("the length of an operation's name in bytes", op.f.len() as u64, 1, MAX_NAME_BYTES)?;
        check_range("the length of a key in bytes", op.key().len() as u64, 0, MAX_NAME_BYTES)?;
        for argument in &op.args {
            check_range("the length of an argument in bytes", size_bytes(argument), 0, MAX_ARGUMENT_BYTES)?;
        }
    }
    Ok(())
}

/// Returns the size of the argument as JSON. The quotes around a string are not counted.
fn size_bytes(argument: &Value) -> u64 {
    argument.as_str().map_or_else(|| argument.to_string().len(), str::len) as u64
}

/// Checks the time and size of a fault. The cost of applying a fault to host pairs grows with the number of host names
/// in it.
fn check_fault(step: &Step, host_count: u64) -> Result<(), BadConfig> {
    check_range("the time of a fault in milliseconds", step.at_ms, 0, MAX_LENGTH_MS)?;
    let fault_json = serde_json::to_value(&step.fault).expect("a fault serializes");
    // A partition of individual links may list every pair of hosts.
    check_range(
        "the number of names in a fault",
        count_leaves(&fault_json),
        0,
        (MAX_MENTIONS_PER_HOST + host_count) * (host_count + 1),
    )
}

fn count_leaves(value: &Value) -> u64 {
    match value {
        Value::Array(items) => items.iter().map(count_leaves).sum::<u64>().max(1),
        Value::Object(fields) => fields.values().map(count_leaves).sum(),
        _ => 1,
    }
}

fn len_u64<T>(items: &[T]) -> u64 {
    items.len() as u64
}
