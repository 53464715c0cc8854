//! Plans the requests around one fault. A *story* is the requests for one key, which one client sends in turn:
//!
//! ```text
//!                            fault        failover                  repair
//! ─────────────────────────────┬─────────────┬────────────────────────┬──────────────────────────────▶
//! create, read, read     write ┊ read, read  ┊ rival, read, read      ┊ rival, read     final reads
//!                        rival ┊
//! ```
//!
//! The load chooses which rivals a story has. The first reads fill caches and open connections. Writes start at every
//! node, in every tick of the last request's length before the fault, and at some moments during the failover. The last
//! rival, or else some reads, arrive while the repaired hosts catch up. The nodes that get the rivals and the reads
//! rotate from one moment to the next.

use netsplit_nemesis::Fault;
use netsplit_workloads::{Op, PlannedOp, Script};

use super::pace::Pace;
use super::writes::{Requests, Rival};
use super::{Attempt, Load, with_fault};
use crate::plan::Plan;
use crate::plan::case::Case;

/// The moments during the fault at which writes start.
const MOMENTS_DURING_FAULT: u64 = 8;

/// The time between the stories in the phases that need no exact time, so that those do not overload the design.
const GAP_MS: u64 = 10;

/// The same two numbers for real programs.
const REAL_PROGRAM_MOMENTS: u64 = 2;
const REAL_PROGRAM_GAP_MS: u64 = 50;

/// The times at which the phases begin.
#[expect(clippy::struct_field_names, reason = "the suffix is the unit")]
struct Phases {
    preparation_ms: u64,
    first_reads_ms: u64,
    fault_ms: u64,
    failed_over_ms: u64,
    /// A request from this time is still in flight at the repair.
    last_call_ms: u64,
    repair_ms: u64,
    recovered_ms: u64,
    end_ms: u64,
}

impl Phases {
    /// `spread_ms` is the time from the first story to the last in each phase.
    fn new(base: &Case, pace: &Pace, spread_ms: u64) -> Phases {
        let timeout_ms = base.deadline_ms;
        let preparation_ms = base.start_ms.max(pace.ready_ms);
        let first_reads_ms = preparation_ms + base.quiet_ms;
        let fault_ms = (first_reads_ms + spread_ms + 5 * pace.request_ms).next_multiple_of(base.tick_ms);

        // Each of a story's three requests after the failover can time out.
        let failed_over_ms = fault_ms + failover_ms(base, pace);
        let repair_ms = failed_over_ms + spread_ms + 3 * timeout_ms;
        let last_call_ms = repair_ms - timeout_ms / 4;
        let recovered_ms = repair_ms + pace.failover_ms + timeout_ms;
        let end_ms = recovered_ms + spread_ms + timeout_ms;
        Phases {
            preparation_ms,
            first_reads_ms,
            fault_ms,
            failed_over_ms,
            last_call_ms,
            repair_ms,
            recovered_ms,
            end_ms,
        }
    }
}

/// Returns a time that outlasts a failover. An election can need a second round, and a design can give up on a peer
/// without any request failing.
fn failover_ms(base: &Case, pace: &Pace) -> u64 {
    2 * (pace.failover_ms + base.deadline_ms)
}

/// Returns the times at which writes start, counted from the fault.
fn moments_ms(base: &Case, pace: &Pace, fault: Option<&Fault>) -> Vec<i64> {
    let mut later_count = if base.settings().has_expensive_runs { REAL_PROGRAM_MOMENTS } else { MOMENTS_DURING_FAULT };
    let mut early_count = pace.request_ms / pace.step_ms;

    // A clock interrupts no request.
    if matches!(fault, None | Some(Fault::Skew { .. })) {
        later_count *= 2;
        early_count = 0;
    }

    let early = (0..=early_count).rev().map(|steps| -(steps * pace.step_ms).cast_signed());
    let later = (1..=later_count).map(|index| (index * failover_ms(base, pace) / later_count).cast_signed());
    early.chain(later).collect()
}

/// Returns the plan in which `fault` meets each write of the load in every stage.
pub(super) fn plan(Attempt { fault, load, only_node, .. }: Attempt<'_>, pace: &Pace) -> Plan {
    let Load { base, writes, rivals } = load;
    let nodes = base.client_facing_nodes();
    let entries = only_node.map_or(0..nodes.len(), |entry| entry..entry + 1);
    let moments_ms = moments_ms(base, pace, fault);
    let gap_ms = if base.settings().has_expensive_runs { REAL_PROGRAM_GAP_MS } else { GAP_MS };
    let phases = Phases::new(base, pace, gap_ms * (moments_ms.len() * entries.len() * writes.len()) as u64);

    let mut scripts = Vec::new();
    let mut number = 0;
    for (moment, offset_ms) in moments_ms.into_iter().enumerate() {
        for (entry, write) in entries.clone().flat_map(|entry| writes.iter().map(move |write| (entry, *write))) {
            // The extra step keeps the nodes from rotating in step with the rivals.
            let turn = moment + moment / 4;
            let other_node = |turn: usize| &*nodes[(entry + 1 + turn % (nodes.len() - 1).max(1)) % nodes.len()];

            let story = Story {
                requests: Requests::new(base, write, number, &nodes[entry]),
                nodes: [&nodes[entry], other_node(turn), other_node(turn + 1)],
                write_ms: phases.fault_ms.saturating_add_signed(offset_ms),
                delay_ms: number as u64 * gap_ms,
                catch_up_ms: turn as u64 % MOMENTS_DURING_FAULT * pace.request_ms / 4,
                has_prompt_rival: !moment.is_multiple_of(3),
                rivals: rivals[(moment + entry + write as usize) % rivals.len()],
            };
            scripts.extend(story.scripts(&phases));
            number += 1;
        }
    }

    let plan = Plan {
        setup: Vec::new(),
        finale: (base.workload.finale)(&scripts),
        length_ms: phases.end_ms,
        retries_requests: false,
        scripts,
        ..base.plan.clone()
    };
    with_fault(plan, fault, phases.fault_ms, phases.repair_ms - phases.fault_ms)
}

struct Story<'a> {
    requests: Requests<'a>,
    /// The node that gets the write, the node that gets the rivals, and a third node.
    nodes: [&'a str; 3],
    write_ms: u64,
    /// How far the story lags behind the start of each phase.
    delay_ms: u64,
    /// The time from the repair to the next request.
    catch_up_ms: u64,
    /// Whether the last rival meets the repair, instead of waiting for the recovery.
    has_prompt_rival: bool,
    rivals: &'a [Rival],
}

impl Story<'_> {
    /// Returns the script of the story's client, and that of a simultaneous rival.
    fn scripts(&self, phases: &Phases) -> Vec<Script> {
        let [entry, other, third] = self.nodes;
        let [preparation_ms, first_reads_ms, failed_over_ms, recovered_ms] =
            [phases.preparation_ms, phases.first_reads_ms, phases.failed_over_ms, phases.recovered_ms]
                .map(|start_ms| start_ms + self.delay_ms);

        let request = |at_ms, node: &str, op: Op| PlannedOp { at_ms, node: node.to_owned(), op };
        let read = |at_ms, node| request(at_ms, node, self.requests.read());
        let rival_node = if self.requests.has_one_writer() { entry } else { other };
        let rival = |time: Rival, at_ms| {
            let op = self.requests.rival(time).filter(|_| self.rivals.contains(&time));
            op.map(|op| request(at_ms, rival_node, op))
        };

        // A setup would create all links at once, which can overload a correct design.
        let mut script = Vec::from_iter(self.requests.preparation().map(|op| request(preparation_ms, entry, op)));
        script.extend([read(first_reads_ms, other), read(first_reads_ms, entry)]);
        script.push(request(self.write_ms, entry, self.requests.write()));

        let early_reads = [read(self.write_ms, other), read(self.write_ms, third)];
        if self.write_ms < phases.fault_ms {
            script.extend(early_reads);
            script.extend(rival(Rival::DuringFault, failed_over_ms));
        } else {
            // The rival follows at once, because a read in between could spread the write.
            script.extend(rival(Rival::DuringFault, self.write_ms));
            script.extend(early_reads);
        }
        script.extend([read(failed_over_ms, entry), read(failed_over_ms, other)]);

        // A paused host finds the first request waiting, and a restarted host gets the others while it catches up.
        let catching_up_ms = phases.repair_ms + self.catch_up_ms;
        let is_late = self.write_ms > phases.fault_ms;
        let rival_ms = if self.has_prompt_rival { catching_up_ms } else { recovered_ms };
        let last_rival = rival(Rival::AfterFault, rival_ms);
        if is_late && !(self.has_prompt_rival && last_rival.is_some()) {
            script.extend([read(phases.last_call_ms, other), read(catching_up_ms, other)]);
            script.push(read(phases.repair_ms + 5 * self.catch_up_ms, third));
        }
        script.extend(last_rival);
        script.push(read(rival_ms, entry));

        let rival_script =
            rival(Rival::AtSameTime, self.write_ms).map(|rival| vec![read(first_reads_ms, other), rival]);
        std::iter::once(script).chain(rival_script).collect()
    }
}
