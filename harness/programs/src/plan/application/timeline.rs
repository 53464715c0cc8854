//! Turns a scenario into faults with random times and durations.

use std::ops::RangeInclusive;

use netsplit_nemesis::program_faults::PARTIAL;
use netsplit_nemesis::{CallEffect, CallPhase, CutKind, Delay, Fault, Schedule, Skew, Step, Target};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use super::catalog::FaultScenario;
use super::services::{Link, Nodes};

/// The time before the first fault, in which connection pools and caches fill.
const WARM_UP_MS: RangeInclusive<u64> = 2500..=5000;
/// The downtime of a service that its supervisor restarts immediately.
const RESTART_MS: RangeInclusive<u64> = 300..=1500;
/// The duration of an outage that exhausts typical retry policies.
const LONG_OUTAGE_MS: RangeInclusive<u64> = 10_000..=25_000;
/// The duration of an outage that exhausts common limits on reconnection, such as 60 attempts every 2 seconds.
const MAINTENANCE_MS: RangeInclusive<u64> = 130_000..=140_000;
/// The time in which a restarted service starts to work again.
const UPTIME_MS: RangeInclusive<u64> = 4000..=6000;
/// The duration of a stall in which enough requests pile up to exhaust a connection pool.
const BACKLOG_MS: RangeInclusive<u64> = 2000..=3000;
/// The extra time without faults before a long series of faults. Enough requests then succeed for a conclusive run,
/// even if the application never catches up between the faults.
const LONG_WARM_UP_MS: RangeInclusive<u64> = 10_000..=12_000;
/// The duration of a stall in which every connection of a large pool gets a request, although each client waits for its
/// timeout before it sends the next request.
const LONG_BACKLOG_MS: RangeInclusive<u64> = 16_000..=18_000;
/// The time in which a restarted database accepts connections again, and its callers refill their pools.
const REFILL_MS: RangeInclusive<u64> = 8000..=10_000;
/// The number of handshakes that fail in a row. It exceeds common limits on attempts, even for several connections.
pub(super) const FAILED_HANDSHAKES: usize = 128;
/// The time for which handshakes fail, unless the callers use up [`FAILED_HANDSHAKES`] sooner.
const FAILED_HANDSHAKES_MS: u64 = 65_000;
/// The numbers of requests between two resets. Short gaps suit a quiet link, and long gaps outlast a long handshake.
const RESET_GAPS: [u32; 10] = [2, 2, 2, 3, 3, 4, 5, 7, 10, 14];
/// The number of rounds of resets, and the duration of each round.
const RESET_ROUNDS: usize = 10;
const RESET_ROUND_MS: u64 = 7000;
/// The duration of a fault that acts once.
const INSTANT_MS: u64 = 100;
/// The duration of the load in a scenario that has no faults at fixed times.
const PLAIN_LOAD_MS: u64 = 20_000;

/// The faults of a scenario, with times relative to the start of the main phase.
pub(super) struct Timeline {
    pub(super) steps: Schedule,
    /// The end of the last fault or wait.
    pub(super) end_ms: u64,
    /// Whether the load ends with the last fault, so that no later write repairs the damage.
    pub(super) ends_with_load: bool,
    /// A duration that exceeds the timeouts of the services.
    beyond_timeouts_ms: RangeInclusive<u64>,
    rng: ChaCha8Rng,
}

impl Timeline {
    /// Generates the faults of `scenario`, for services whose longest timeout is `timeout_ms`.
    pub(super) fn generate(scenario: &FaultScenario, timeout_ms: u64, rng: ChaCha8Rng) -> Timeline {
        let beyond_timeouts_ms = timeout_ms * 5 / 4..=timeout_ms * 2;
        let mut timeline = Timeline { steps: Vec::new(), end_ms: 0, ends_with_load: false, beyond_timeouts_ms, rng };
        timeline.wait(WARM_UP_MS);
        match scenario {
            FaultScenario::NoFaults
            | FaultScenario::ThreadOrder
            | FaultScenario::Calls(..)
            | FaultScenario::Commands
            | FaultScenario::Upgrade => {
                (timeline.end_ms, timeline.ends_with_load) = (PLAIN_LOAD_MS, true);
            }
            FaultScenario::LongOutage(nodes) => timeline.add(crash(nodes), LONG_OUTAGE_MS),
            FaultScenario::Maintenance(nodes) => timeline.add(Fault::graceful_stop(targets(nodes)), MAINTENANCE_MS),
            FaultScenario::QuickRestarts(nodes) => timeline.add_quick_restarts(nodes),
            FaultScenario::HangAndKill(nodes) => timeline.add_hang_and_kill(nodes),
            FaultScenario::Pause(nodes) => timeline.add_long(Fault::Pause { hosts: targets(nodes) }),
            FaultScenario::Slow(nodes) => {
                let delay = Delay::Uniform(0, 10 * timeline.rng.random_range(30..=150));
                timeline.add_long(Fault::Slow { hosts: targets(nodes), delay });
            }
            FaultScenario::Crashes(nodes) => timeline.add_crashes(nodes),
            FaultScenario::StopAndKillChild(nodes) => timeline.add_stop_and_kill_child(nodes),
            FaultScenario::PowerLoss(nodes) => {
                timeline.add_power_loss(nodes);
                timeline.wait(REFILL_MS);
                timeline.add_hang_and_power_loss(nodes);
            }
            FaultScenario::Blackout(nodes) => {
                timeline.add(crash(nodes), RESTART_MS);
                timeline.wait(UPTIME_MS);
                timeline.add_power_loss(nodes);
            }
            FaultScenario::Partition(link) => {
                let kind = if timeline.rng.random() { CutKind::Drop } else { CutKind::Stall };
                timeline.add_long(partition(link, kind));
            }
            FaultScenario::CrashWhileCutOff(link) => timeline.add_crash_while_cut_off(link),
            FaultScenario::Resets(link) => timeline.add_resets(link),
            FaultScenario::BlackHole((callers, servers)) => {
                timeline.add_long(Fault::BlackHole {
                    hosts: targets(callers),
                    peers: servers.clone(),
                    connection: None,
                });
            }
            FaultScenario::DnsFailure(link) => {
                timeline.overlay(reset(link, None), timeline.end_ms + INSTANT_MS, INSTANT_MS);
                timeline.add(Fault::Dns { hosts: targets(&link.0) }, timeline.beyond_timeouts_ms.clone());
            }
            FaultScenario::BrokenReconnects(link) => timeline.add_broken_reconnects(link),
            FaultScenario::RepeatedResets(link) => timeline.add_repeated_resets(link),
            FaultScenario::RepeatedPowerLoss(nodes) => {
                timeline.wait(LONG_WARM_UP_MS);
                for _ in 0..20 {
                    timeline.add(Fault::PowerLoss { hosts: targets(nodes), torn_permille: 0 }, 300..=600);
                    timeline.wait(2500..=3500);
                }
            }
            FaultScenario::PartialMessages(link) => {
                for on in [CallPhase::Response, CallPhase::Response, CallPhase::Request, CallPhase::Response] {
                    let nth = timeline.rng.random_range(1..=3);
                    timeline.add(call(link, PARTIAL, nth, on, CallEffect::Close), 1500..=1500);
                    timeline.wait(500..=1500);
                }
            }
            FaultScenario::KillsDuringWrites(nodes) => {
                let node = timeline.one_of(nodes);
                for _ in 0..4 {
                    timeline.add_during_sync(crash(&node), 1500..=2000);
                    timeline.wait(UPTIME_MS);
                }
            }
            FaultScenario::ClockStep(nodes) => timeline.add_clock_step(nodes),
            FaultScenario::Succession { programs, dependencies } => timeline.add_succession(programs, dependencies),
        }
        timeline.steps.sort_by_key(|step| step.at_ms);
        timeline
    }

    /// Multiplies all times by `numerator / denominator`.
    pub(super) fn stretch(&mut self, numerator: u32, denominator: u32) {
        let times_ms = self.steps.iter_mut().flat_map(|step| [&mut step.at_ms, &mut step.lasts_ms]);
        for ms in times_ms.chain([&mut self.end_ms]) {
            *ms = *ms * u64::from(numerator) / u64::from(denominator);
        }
    }

    fn wait(&mut self, duration_ms: RangeInclusive<u64>) {
        self.end_ms += self.rng.random_range(duration_ms);
    }

    /// Appends a fault.
    fn add(&mut self, fault: Fault, duration_ms: RangeInclusive<u64>) {
        let at_ms = self.end_ms;
        self.wait(duration_ms);
        self.overlay(fault, at_ms, self.end_ms - at_ms);
    }

    /// Appends a fault that starts while its target syncs a file, if the target syncs soon enough. The target has then
    /// received a write but has not acknowledged it.
    fn add_during_sync(&mut self, fault: Fault, duration_ms: RangeInclusive<u64>) {
        self.add(fault, duration_ms);
        self.steps.last_mut().expect("a step was just added").mid_sync = true;
    }

    /// Appends a fault that outlasts the timeouts. One in three such faults lasts until the load ends.
    fn add_long(&mut self, fault: Fault) {
        self.add(fault, self.beyond_timeouts_ms.clone());
        self.ends_with_load = self.rng.random_ratio(1, 3);
    }

    /// Adds a fault at a fixed time.
    fn overlay(&mut self, fault: Fault, at_ms: u64, lasts_ms: u64) {
        self.steps.push(Step { id: 0, at_ms, lasts_ms, mid_sync: false, fault });
    }

    fn one_of(&mut self, nodes: &[String]) -> Nodes {
        nodes.choose(&mut self.rng).cloned().into_iter().collect()
    }

    fn add_quick_restarts(&mut self, nodes: &[String]) {
        self.add_during_sync(crash(nodes), RESTART_MS);
        self.wait(UPTIME_MS);
        self.add_during_sync(crash(nodes), RESTART_MS);
    }

    fn add_hang_and_kill(&mut self, nodes: &[String]) {
        let (paused_at_ms, pause_ms) = (self.end_ms, self.rng.random_range(1000..=3000));
        // The pause outlasts the kill, so that the process never gets to respond.
        self.overlay(Fault::Pause { hosts: targets(nodes) }, paused_at_ms, pause_ms + INSTANT_MS);
        self.end_ms += pause_ms;
        self.add(crash(nodes), RESTART_MS);
    }

    fn add_crashes(&mut self, nodes: &[String]) {
        let node = self.one_of(nodes);
        self.add(crash(&node), RESTART_MS);
        self.wait(UPTIME_MS);
        self.add(crash(nodes), RESTART_MS);
        self.ends_with_load = true;
    }

    fn add_stop_and_kill_child(&mut self, nodes: &[String]) {
        let (hosts, child) = (targets(&self.one_of(nodes)), self.rng.random_range(0..16));
        // A stop reveals a bug only if work is in progress, so one stop is not enough.
        for _ in 0..3 {
            self.add(Fault::graceful_stop(hosts.clone()), RESTART_MS);
            self.wait(UPTIME_MS);
        }
        self.add(Fault::KillChild { hosts, child }, INSTANT_MS..=INSTANT_MS);
    }

    fn add_power_loss(&mut self, nodes: &[String]) {
        let torn_permille = if self.rng.random() { 0 } else { self.rng.random_range(1..1000) };
        self.add_during_sync(Fault::PowerLoss { hosts: targets(nodes), torn_permille }, 1000..=3000);
    }

    /// The kernel of a paused server still acknowledges requests. Its callers then have nothing to retransmit, so only a
    /// timeout or a keepalive probe shows them that the server has lost power.
    fn add_hang_and_power_loss(&mut self, nodes: &[String]) {
        let paused_at_ms = self.end_ms;
        self.wait(LONG_BACKLOG_MS);
        self.overlay(Fault::Pause { hosts: targets(nodes) }, paused_at_ms, self.end_ms - paused_at_ms + INSTANT_MS);
        self.add(Fault::PowerLoss { hosts: targets(nodes), torn_permille: 0 }, RESTART_MS);
    }

    /// Resets the connections when the partition starts. Otherwise the kernel would deliver the caller's data later.
    fn add_crash_while_cut_off(&mut self, link: &Link) {
        self.overlay(reset(link, None), self.end_ms, INSTANT_MS);
        self.add(partition(link, CutKind::Drop), 3000..=5000);
        self.overlay(crash(&link.0), self.end_ms - 2 * INSTANT_MS, 2 * INSTANT_MS);
        self.ends_with_load = true;
    }

    /// Closes one connection while the caller's pool is exhausted, then resets one connection, and finally all.
    ///
    /// A stalled link lets requests pile up. When the link resumes, a connection closes between two requests of its
    /// user, such as two statements of a transaction. The pool then immediately reconnects it for a waiting user.
    fn add_resets(&mut self, link: &Link) {
        self.add(partition(link, CutKind::Stall), BACKLOG_MS);
        let nth = self.rng.random_range(1..=4);
        self.add(call(link, "", nth, CallPhase::Response, CallEffect::Close), 1000..=1000);
        self.wait(1000..=2500);
        let connection = self.rng.random_range(0..3);
        self.add(reset(link, Some(connection)), INSTANT_MS..=INSTANT_MS);
        self.wait(1000..=2500);
        self.add(reset(link, None), INSTANT_MS..=INSTANT_MS);
    }

    /// The first requests after a reset set up a new connection, so each round interrupts a later step of the setup.
    fn add_broken_reconnects(&mut self, link: &Link) {
        let late_step = self.rng.random_range(4..=8);
        for nth in 1..=3 {
            self.add_broken_reconnect(link, nth);
        }
        self.add_failed_handshakes(link);
        self.wait(UPTIME_MS);
        self.add_broken_reconnect(link, late_step);
    }

    fn add_broken_reconnect(&mut self, link: &Link, nth: u32) {
        self.overlay(reset(link, None), self.end_ms, INSTANT_MS);
        self.add(call(link, "", nth, CallPhase::Request, CallEffect::Close), BACKLOG_MS);
        self.wait(2000..=3000);
    }

    /// Closes each new connection at its first request, like a proxy whose server is down. A request triggers only one
    /// of the waiting faults.
    fn add_failed_handshakes(&mut self, link: &Link) {
        self.overlay(reset(link, None), self.end_ms, INSTANT_MS);
        for _ in 0..FAILED_HANDSHAKES {
            self.overlay(call(link, "", 1, CallPhase::Request, CallEffect::Close), self.end_ms, FAILED_HANDSHAKES_MS);
        }
        self.end_ms += FAILED_HANDSHAKES_MS;
    }

    /// The faults of a round start together and count the same requests, so no request between two resets is wasted.
    fn add_repeated_resets(&mut self, link: &Link) {
        self.wait(LONG_WARM_UP_MS);
        for _ in 0..RESET_ROUNDS {
            let mut nth = self.rng.random_range(0..=2);
            for gap in RESET_GAPS {
                nth += gap;
                self.overlay(call(link, "", nth, CallPhase::Response, CallEffect::Reset), self.end_ms, RESET_ROUND_MS);
            }
            self.end_ms += RESET_ROUND_MS;
            self.wait(300..=700);
        }
    }

    fn add_clock_step(&mut self, nodes: &[String]) {
        let step_ms: i64 = *[60_000, 3_600_000].choose(&mut self.rng).expect("the list is not empty");
        let clock = Skew::Jump(if self.rng.random() { step_ms } else { -step_ms });
        let hosts = targets(&self.one_of(nodes));
        self.add(Fault::Skew { hosts, clock }, UPTIME_MS);
    }

    fn add_succession(&mut self, programs: &[Nodes], dependencies: &[Nodes]) {
        for services in [programs, programs, dependencies, dependencies] {
            if let Some(nodes) = services.choose(&mut self.rng) {
                let node = self.one_of(nodes);
                self.add(crash(&node), 300..=3000);
                self.wait(200..=3000);
            }
        }
    }
}

fn targets(nodes: &[String]) -> Vec<Target> {
    nodes.iter().cloned().map(Target::Host).collect()
}

fn crash(nodes: &[String]) -> Fault {
    Fault::Crash { hosts: targets(nodes) }
}

fn partition((callers, servers): &Link, kind: CutKind) -> Fault {
    Fault::Cut { kind, sides: vec![callers.clone(), servers.clone()] }
}

fn call((callers, servers): &Link, request: &str, nth: u32, on: CallPhase, effect: CallEffect) -> Fault {
    Fault::Call { hosts: targets(callers), to: servers.clone(), request: request.to_owned(), nth, on, effect }
}

fn reset((callers, servers): &Link, connection: Option<u32>) -> Fault {
    Fault::Reset { hosts: targets(callers), peers: servers.clone(), connection }
}
