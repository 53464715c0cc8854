//! Excuses the loss of recent writes that `recovery.max_data_loss` allows.
//!
//! An operation that completed shortly before a crash or a power loss is treated as if its outcome were unknown. Every
//! checker already accepts that such an operation may or may not have taken effect. Reads in the same period are
//! discarded in the same way, because they may have observed a write that was then lost.

use std::borrow::Cow;
use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{Actor, Event, History, Kind, Value};
use netsplit_core::model::Model;
use netsplit_core::plan::Plan;
use netsplit_nemesis::family::Family;

use crate::config_types::{ProgramConfig, ProgramPlan};

/// The error of an operation whose acknowledgment is ignored.
const EXCUSE: &str = "within `max_data_loss` of a crash or power loss";

/// Returns `history` with an unknown outcome for each operation that the plan allows the system to forget.
pub fn relax_history<'h>(plan: &Plan, chosen: Option<Model>, history: &'h History) -> Cow<'h, History> {
    match allowed_loss(plan, chosen) {
        Some(max_loss) => Cow::Owned(forget_recent_operations(history, max_loss, &data_stores(plan))),
        None => Cow::Borrowed(history),
    }
}

/// Returns `max_data_loss`, unless the `chosen` model allows no loss.
fn allowed_loss(plan: &Plan, chosen: Option<Model>) -> Option<Duration> {
    plan.recovery_settings()?.max_data_loss.filter(|_| !matches!(chosen, Some(Model::LINEARIZABLE | Model::Durable)))
}

/// Returns the indices of the completions in `history` that [`relax_history`] changes, in ascending order.
pub fn excused_completions(plan: &Plan, history: &History) -> Vec<u64> {
    let Some(max_loss) = allowed_loss(plan, plan.model) else { return Vec::new() };
    let relaxed_history = forget_recent_operations(history, max_loss, &data_stores(plan));
    let pairs = history.events().zip(relaxed_history.events());
    pairs.filter(|(original, relaxed)| original.kind != relaxed.kind).map(|(original, _)| original.index).collect()
}

/// Returns the nodes whose crash may lose data. Unless the config names them, these are all nodes except for the
/// Compose services that are not databases and have no data volume. If that leaves no node, every node counts.
fn data_stores(plan: &Plan) -> Vec<&str> {
    let Some((cluster, settings)) = plan.program_config().zip(plan.recovery_settings()) else { return Vec::new() };
    let nodes = plan.nodes.iter().map(String::as_str);
    if !settings.data_stores.is_empty() {
        return nodes.filter(|node| cluster.lists_node(&settings.data_stores, node)).collect();
    }
    let stores_data = |node: &&str| {
        cluster.find_service(node).is_some_and(|service| service.is_dependency)
            || cluster.service_definition(node).is_none_or(|service| {
                service.directories.iter().chain(service.shared_volumes.keys()).any(|path| may_hold_data(path))
            })
    };
    let stores: Vec<&str> = nodes.clone().filter(stores_data).collect();
    if stores.is_empty() { nodes.collect() } else { stores }
}

/// Returns `false` if the path of a volume shows that it holds logs, temporary files or dependencies.
fn may_hold_data(path: &str) -> bool {
    let name = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    !path.starts_with("/var/log/") && !["log", "logs", "tmp", "run", "node_modules", ".venv", "vendor"].contains(&name)
}

/// Returns whether `event` is a fault of one of `stores`. An event that lists no hosts may affect any host.
fn affects_store(event: Event<'_>, stores: &[&str]) -> bool {
    let is_store = |host: &Value| host.as_text().is_some_and(|host| stores.contains(&host));
    matches!(event.process, Actor::Other(_)) && event.key.as_list().is_none_or(|hosts| hosts.iter().any(is_store))
}

/// Returns the periods in which a store was paused, so that it could not save its data.
fn find_pauses(history: &History, stores: &[&str]) -> Vec<Range<Duration>> {
    let mut pauses: Vec<Range<Duration>> = Vec::new();
    let mut active_count = 0_usize;
    for event in history.events().filter(|event| affects_store(*event, stores)) {
        if Family::from_name(event.f) == Some(Family::Pause) {
            active_count += 1;
            pauses.extend((active_count == 1).then_some(event.time..Duration::MAX));
        } else if event.f.strip_prefix("heal-") == Some(Family::Pause.name()) {
            active_count = active_count.saturating_sub(1);
            pauses.last_mut().filter(|_| active_count == 0).into_iter().for_each(|pause| pause.end = event.time);
        }
    }
    pauses
}

/// Returns whether `event` is the start of a fault that gives one of `stores` no chance to save its data.
fn is_abrupt_stop(event: Event<'_>, stores: &[&str]) -> bool {
    matches!(
        Family::from_name(event.f),
        Some(Family::Crash | Family::PowerLoss | Family::KillChild | Family::CallCrash)
    ) && affects_store(event, stores)
}

fn forget_recent_operations(history: &History, max_loss: Duration, stores: &[&str]) -> History {
    let stop_times: Vec<Duration> =
        history.events().filter(|event| is_abrupt_stop(*event, stores)).map(|event| event.time).collect();
    let pauses = find_pauses(history, stores);
    let running_time = |from: Duration, to: Duration| {
        let paused_time: Duration =
            pauses.iter().map(|pause| pause.end.min(to).saturating_sub(pause.start.max(from))).sum();
        to.saturating_sub(from).saturating_sub(paused_time)
    };
    let mut events: Vec<Event<'_>> = history.events().collect();
    let operations = history.operations().unwrap_or_default();
    // A process cannot continue after an unknown outcome, so each affected operation gets a process of its own.
    let mut next_process = operations.iter().map(|operation| operation.process() + 1).max().unwrap_or_default();
    for operation in operations.iter().filter(|operation| operation.is_ok()) {
        let Some(completed_at) = operation.completed_at() else { continue };
        let invocation = operation.invocation();
        let completion = history.event(completed_at);
        let next_stop = stop_times.get(stop_times.partition_point(|time| *time < invocation.time));
        if next_stop.is_none_or(|stop_time| running_time(completion.time, *stop_time) > max_loss) {
            continue;
        }
        let process = Actor::Process(next_process);
        next_process += 1;
        events[operation.invoked_at()].process = process;
        events[completed_at] =
            Event { process, kind: Kind::Info, value: invocation.value, error: Some(EXCUSE), ..completion };
    }
    events.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use netsplit_checker::objects::set_full::SetFull;
    use netsplit_checker::{Checker, lint};

    use super::*;
    use crate::diagnosis::recovery::tests::Script;

    #[test]
    fn a_volume_for_logs_does_not_make_a_store() {
        let paths = ["/data", "/tmp/catalog", "/var/log/app", "/app/logs/", "/app/node_modules"];
        assert_eq!(paths.map(may_hold_data), [true, true, false, false, false]);
    }

    #[test]
    fn only_the_crash_of_a_store_excuses_a_loss() {
        for (host, expected) in [("db", Kind::Info), ("worker", Kind::Ok)] {
            let mut script = Script::default();
            script.add(1);
            script.note("nemesis", 1500, "crash", Value::Nil);
            script.history.set_key(2, &Value::list([Value::from(host)]));
            assert_eq!(
                forget_recent_operations(&script.history, Duration::from_secs(5), &["db"]).event(1).kind,
                expected
            );
        }
    }

    #[test]
    fn the_time_for_which_a_store_was_paused_does_not_count() {
        for (paused_until_ms, expected) in [(4000, Kind::Ok), (6000, Kind::Info)] {
            let mut script = Script::default();
            script.add(1);
            script.note("nemesis", 2000, "pause", Value::Nil);
            script.note("nemesis", paused_until_ms, "heal-pause", Value::Nil);
            script.note("nemesis", 7000, "crash", Value::Nil);
            assert_eq!(forget_recent_operations(&script.history, Duration::from_secs(3), &[]).event(1).kind, expected);
        }
    }

    #[test]
    fn only_writes_within_the_bound_before_the_stop_may_be_lost() {
        for (fault, lost_second) in ["power-loss", "pause"].into_iter().flat_map(|f| (1..20).map(move |s| (f, s))) {
            let mut script = Script::default();
            for second in 1..20 {
                script.add(second);
                if second == 14 {
                    script.note("nemesis", 14_500, fault, Value::Nil);
                }
            }
            script.read(30, (1..20).filter(|second| *second != lost_second));
            let history = forget_recent_operations(&script.history, Duration::from_secs(5), &[]);
            assert_eq!(lint::first_irregularity(&history), None);
            let is_excused = fault == "power-loss" && (10..=14).contains(&lost_second);
            let verdict = SetFull { linearizable: true, settled_from: None }.check(&history);
            assert_eq!(verdict.is_invalid(), !is_excused, "{fault}, second {lost_second}");
        }
    }
}
