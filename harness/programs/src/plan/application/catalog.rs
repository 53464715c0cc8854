//! Lists the scenarios of an application, in the order in which seeds run them.

use netsplit_nemesis::CLIENTS;

use super::services::{Link, Nodes, ServiceGraph};
use crate::plan::call_faults::CallFailures;

/// The scenarios that fail individual calls, in the order in which they appear in the list.
const CALL_SCENARIOS: [(CallFailures, u64); 6] = [
    (CallFailures::Losses, 0),
    (CallFailures::Losses, 1),
    (CallFailures::Refusals, 0),
    (CallFailures::Losses, 3),
    (CallFailures::Losses, 4),
    (CallFailures::Losses, 2),
];

/// Returns the number of rounds of `failures` in one pass through the list.
pub(super) fn count_call_rounds(failures: CallFailures) -> u64 {
    CALL_SCENARIOS.iter().filter(|(listed_failures, _)| *listed_failures == failures).count() as u64
}

/// A few related faults that are aimed at one service or one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FaultScenario {
    /// The clients run without faults.
    NoFaults,
    /// The clients run with a varied thread schedule and no other faults.
    ThreadOrder,
    /// A dependency is down for longer than most clients keep retrying.
    LongOutage(Nodes),
    /// A dependency is stopped gracefully and stays down for minutes, which exhausts limits on reconnection attempts.
    Maintenance(Nodes),
    /// A dependency restarts twice, quickly enough for retries to reach the new process.
    QuickRestarts(Nodes),
    /// A dependency stops responding and is then killed, as after a failed liveness probe. Its callers have many
    /// requests in flight when their connections close.
    HangAndKill(Nodes),
    /// A service stops responding for longer than its callers' timeouts, and then handles the queued requests.
    Pause(Nodes),
    /// All links of a service are slow.
    Slow(Nodes),
    /// A program crashes several times in the middle of its work. The last crash lasts until the load ends.
    Crashes(Nodes),
    /// A program is stopped gracefully several times. After its last restart, one of its child processes is killed.
    StopAndKillChild(Nodes),
    /// A dependency loses power, so its callers are not notified. It later stops responding until every pooled
    /// connection waits for it, and then loses power again.
    PowerLoss(Nodes),
    /// All services restart, as if they shared a machine, and lose power soon after they have rewritten their files.
    Blackout(Nodes),
    /// A link is partitioned for longer than the caller's timeouts.
    Partition(Link),
    /// A link is down until the load ends, and the caller crashes with the work that it has queued for the link.
    CrashWhileCutOff(Link),
    /// Connections end while both ends stay up, also while other requests wait for the caller's connection pool.
    Resets(Link),
    /// Connections are reset, and a new connection closes during its handshake, its login or its subscriptions.
    /// For a minute, every new connection closes.
    BrokenReconnects(Link),
    /// Dozens of connections break while they are in use, which drains a pool that leaks each of them.
    RepeatedResets(Link),
    /// A dependency vanishes many times without closing its connections.
    RepeatedPowerLoss(Nodes),
    /// Connections close in the middle of a message.
    PartialMessages(Link),
    /// A program is killed several times between two file operations.
    KillsDuringWrites(Nodes),
    /// The open connections of a link stop delivering data, but new connections work.
    BlackHole(Link),
    /// The callers of a dependency cannot resolve its name when they reconnect.
    DnsFailure(Link),
    /// The clock of a service jumps and is later corrected.
    ClockStep(Nodes),
    /// Individual calls between services fail. The number selects the calls.
    Calls(CallFailures, u64),
    /// The fault commands of the config run.
    Commands,
    /// Nodes restart into a version that the config defines, and may roll back.
    Upgrade,
    /// Several services fail in quick succession. The programs fail first, so that no restart hides a stuck program.
    Succession {
        /// The programs that may crash.
        programs: Vec<Nodes>,
        /// The dependencies that may crash.
        dependencies: Vec<Nodes>,
    },
}

impl FaultScenario {
    /// Returns whether each fault takes effect only if a request arrives within its short window.
    pub(super) fn needs_requests(&self) -> bool {
        matches!(
            self,
            FaultScenario::BrokenReconnects(_)
                | FaultScenario::RepeatedResets(_)
                | FaultScenario::PartialMessages(_)
                | FaultScenario::KillsDuringWrites(_)
        )
    }

    /// Returns the fault families of which a config must tolerate at least one. The scenario then runs without its
    /// other faults. An empty list means that the scenario needs all of its faults.
    pub(super) fn key_families(&self) -> &'static [&'static str] {
        match self {
            FaultScenario::Calls(..) => &["call"],
            FaultScenario::Resets(_) => &["connection"],
            FaultScenario::StopAndKillChild(_) => &["stop", "kill-child"],
            FaultScenario::Blackout(_) | FaultScenario::PowerLoss(_) => &["power-loss"],
            FaultScenario::DnsFailure(_) => &["dns"],
            FaultScenario::Commands => &["command"],
            FaultScenario::Upgrade => &["upgrade"],
            _ => &[],
        }
    }
}

/// Returns all scenarios for `graph`.
///
/// Each kind of scenario has a priority for its first target and a step for each further target, and the list is sorted
/// by these numbers. The first seeds therefore try the most productive kinds on all targets, mixed with a first attempt
/// at the other kinds.
pub(super) fn list_scenarios(graph: &ServiceGraph) -> Vec<FaultScenario> {
    let targeting = &graph.targeting;
    let select = |services: &[Nodes], is_allowed: &dyn Fn(&str) -> bool| -> Vec<Nodes> {
        let allowed_nodes = |service: &Nodes| service.iter().filter(|node| is_allowed(node)).cloned().collect();
        services.iter().map(allowed_nodes).filter(|nodes: &Nodes| !nodes.is_empty()).collect()
    };
    let stoppable = |services: &[Nodes]| select(services, &|node| targeting.may_stop(node));
    let targetable = |services: &[Nodes]| select(services, &|node| targeting.may_target(node));
    let allowed_links = |links: Vec<Link>| -> Vec<Link> {
        let is_allowed = |(callers, callees): &Link| {
            callers.iter().any(|caller| callees.iter().any(|callee| targeting.may_target_link(caller, callee)))
        };
        links.into_iter().filter(is_allowed).collect()
    };
    let (dependencies, programs) = (stoppable(&graph.dependencies()), stoppable(&graph.programs));
    let (services, links) = (targetable(&graph.services), allowed_links(graph.links.clone()));
    let inbound_links =
        allowed_links(graph.services.iter().map(|service| (graph.callers_of(service), service.clone())).collect());
    let client_links = allowed_links(vec![(vec![CLIENTS.to_owned()], graph.client_facing.clone())]);
    let mut crashable_links = links.clone();
    crashable_links.retain(|(callers, _)| callers.iter().any(|caller| targeting.may_stop(caller)));
    // A DNS failure is aimed at the callers, not at the link.
    let mut resolving_links = inbound_links.clone();
    resolving_links.retain(|(callers, _)| callers.iter().all(|caller| targeting.may_target(caller)));
    let mut backing_services = dependencies.clone();
    // A program that loses power leaves its transactions open in the database for hours, whatever the program does.
    backing_services.retain(|service| graph.links.iter().all(|(callers, _)| !callers.contains(&service[0])));
    let all_nodes = stoppable(&[graph.services.concat()]);
    let succession = FaultScenario::Succession { programs: programs.clone(), dependencies: dependencies.clone() };
    let call_scenarios = CALL_SCENARIOS.map(|(failures, round)| FaultScenario::Calls(failures, round));
    let on_services =
        |services: &[Nodes], kind: fn(Nodes) -> FaultScenario| services.iter().cloned().map(kind).collect();
    let on_links = |links: &[Link], kind: fn(Link) -> FaultScenario| links.iter().cloned().map(kind).collect();
    // A maintenance run is long, so only the busiest dependency has one.
    let maintenance = dependencies.first().cloned().map_or(FaultScenario::NoFaults, FaultScenario::Maintenance);
    let kinds: [(usize, usize, Vec<FaultScenario>); 28] = [
        (0, 2, on_services(&dependencies, FaultScenario::LongOutage)),
        (1, 3, on_services(&programs, FaultScenario::Crashes)),
        (1, 20, vec![FaultScenario::NoFaults, maintenance]),
        (2, 3, on_services(&targetable(&graph.dependencies()), FaultScenario::Pause)),
        (2, 4, call_scenarios.into_iter().filter(|_| !links.is_empty()).collect()),
        (3, 5, on_services(&dependencies, FaultScenario::QuickRestarts)),
        (3, 6, vec![FaultScenario::Commands; if graph.has_fault_commands { 3 } else { 0 }]),
        (3, 6, vec![FaultScenario::Upgrade; if graph.has_versions { 3 } else { 0 }]),
        (4, 5, on_links(&inbound_links, FaultScenario::Resets)),
        (4, 5, on_services(&dependencies, FaultScenario::HangAndKill)),
        (5, 4, on_services(&programs, FaultScenario::StopAndKillChild)),
        (5, 4, on_links(&crashable_links, FaultScenario::CrashWhileCutOff)),
        (6, 5, on_links(&links, FaultScenario::Partition)),
        (7, 12, on_services(&all_nodes, FaultScenario::Blackout)),
        (8, 8, on_services(&backing_services, FaultScenario::PowerLoss)),
        (9, 7, on_services(&services, FaultScenario::Slow)),
        (9, 10, on_links(&links, FaultScenario::BrokenReconnects)),
        (10, 20, vec![FaultScenario::ThreadOrder]),
        (10, 12, on_links(&links, FaultScenario::RepeatedResets)),
        (10, 12, on_links(&links, FaultScenario::PartialMessages)),
        (11, 12, on_services(&programs, FaultScenario::KillsDuringWrites)),
        (15, 20, on_services(&backing_services, FaultScenario::RepeatedPowerLoss)),
        (11, 8, on_links(&inbound_links, FaultScenario::BlackHole)),
        (12, 12, vec![succession; if all_nodes.is_empty() { 0 } else { 2 }]),
        (13, 8, on_services(&targetable(&graph.programs), FaultScenario::Pause)),
        (14, 8, on_services(&services, FaultScenario::ClockStep)),
        (15, 10, on_links(&resolving_links, FaultScenario::DnsFailure)),
        (16, 10, on_links(&client_links, FaultScenario::Partition)),
    ];
    let mut ranked_scenarios: Vec<(usize, FaultScenario)> =
        kinds.into_iter().flat_map(|(priority, step, scenarios)| (priority..).step_by(step).zip(scenarios)).collect();
    ranked_scenarios.sort_by_key(|(rank, _)| *rank);
    ranked_scenarios.into_iter().map(|(_, scenario)| scenario).collect()
}
