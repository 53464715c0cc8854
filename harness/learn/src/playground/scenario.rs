//! Everything that an address encodes: the designs, the steps and the challenge.

use std::collections::BTreeSet;

use netsplit_core::capsule::migration::READABLE_FORMATS;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::{Offer, System};
use netsplit_workloads::Workload;
use netsplit_workloads::ping::PING;
use netsplit_workloads::retarget::RETARGET;

use super::challenges::{CHALLENGES, Challenge};
use super::step::{Action, Request, Step};
use super::{BadRequest, Playground, Result};
use crate::plan::{FORMAT, Plan};

pub(super) const MAX_NODES: usize = 7;
const MAX_STEPS: usize = 100;

/// The latest time of a step.
const MAX_TIME_MS: u64 = 300_000;

/// The time of the first step. By then, the nodes have found each other and elected a leader.
const START_MS: u64 = 2000;

const DEFAULT_SYSTEM: &str = "redis";
const DEFAULT_NODES: usize = 3;

/// The fields of an address or a form.
#[derive(Clone, Copy)]
pub(super) struct Query<'a>(pub(super) &'a [(String, String)]);

impl<'a> Query<'a> {
    pub(super) fn all(self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let values = self.0.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.trim());
        values.filter(|value| !value.is_empty())
    }

    pub(super) fn get(self, name: &'a str) -> Option<&'a str> {
        self.all(name).next()
    }

    pub(super) fn number<T: std::str::FromStr>(self, name: &'a str) -> Result<Option<T>> {
        let parse =
            |text: &str| text.parse().map_err(|_| BadRequest::new(format_args!("“{name}” must be a whole number.")));
        self.get(name).map(parse).transpose()
    }
}

#[derive(Clone)]
pub(super) struct PageState {
    /// One design, or two side by side.
    pub(super) systems: Vec<&'static System>,
    pub(super) node_count: usize,
    pub(super) steps: Vec<Step>,
    pub(super) challenge: Option<&'static Challenge>,
    /// The number of steps that solved the challenge, if more steps follow. A later step can hide the anomaly.
    pub(super) solved_after: Option<usize>,
    /// The run that precedes the steps.
    pub(super) saved: Option<SavedRun>,
}

#[derive(Clone)]
pub(super) struct SavedRun {
    pub(super) plan: Plan,
    /// The positions of the removed faults and requests. The faults come first, and then each script's requests.
    pub(super) removed: BTreeSet<usize>,
}

impl PageState {
    pub(super) fn parse(playground: &Playground, query: Query<'_>) -> Result<PageState> {
        let challenge = query.get("challenge").map(find_challenge).transpose()?;
        let saved = query.get("saved").map(|removed| SavedRun::parse(playground, removed)).transpose()?;
        let saved_plan = saved.as_ref().map(|saved| &saved.plan);
        let first_name = (challenge.map(|challenge| challenge.system).or(query.get("system")))
            .or(saved_plan.map(|plan| plan.system.as_str()))
            .unwrap_or(DEFAULT_SYSTEM);
        let names = [first_name].into_iter().chain(query.get("versus"));
        let systems = names.map(|name| playground.registry.system(name).map_err(BadRequest::new));
        let fixed_count = saved_plan.map(|plan| plan.nodes.len()).or(challenge.map(|_| DEFAULT_NODES));
        let steps = query.get("steps").into_iter().flat_map(|steps| steps.split('~')).map(str::parse);
        let scenario = PageState {
            systems: systems.collect::<Result<_, _>>()?,
            node_count: fixed_count.or(query.number("nodes")?).unwrap_or(DEFAULT_NODES),
            steps: steps.take(MAX_STEPS + 1).collect::<Result<_, _>>()?,
            challenge: challenge.filter(|_| saved.is_none()),
            solved_after: query.number("solved")?,
            saved,
        };
        check_format(query)?;
        scenario.validate(playground)?;
        Ok(scenario)
    }

    /// Checks the limits, and that every design can perform every step.
    pub(super) fn validate(&self, playground: &Playground) -> Result<()> {
        if !(1..=MAX_NODES).contains(&self.node_count) {
            return Err(BadRequest::new(format_args!("The playground has room for 1 to {MAX_NODES} nodes.")));
        }
        if self.steps.len() > MAX_STEPS || self.steps.iter().any(|step| step.at_ms > MAX_TIME_MS) {
            let seconds = MAX_TIME_MS / 1000;
            return Err(BadRequest::new(format_args!("A scenario ends after {MAX_STEPS} steps or {seconds} seconds.")));
        }
        let times = self.steps.iter().map(|step| step.at_ms);
        if !std::iter::once(self.start_ms() - 1).chain(times).is_sorted_by(|earlier, later| earlier < later) {
            return Err(BadRequest::new(format_args!("The times of the steps must rise from {}.", self.start_ms())));
        }
        let workload = self.workload(playground)?;
        for system in &self.systems {
            if playground.registry.check_supported(workload, system).is_err() {
                return Err(BadRequest::new(format_args!(
                    "{} cannot serve these requests. Choose two link shorteners, or two ping-pong designs.",
                    system.name
                )));
            }
            playground.registry.variant(system.name, Some(self.node_count)).map_err(BadRequest::new)?;
        }
        for Step { action, .. } in &self.steps {
            self.check_action(action, workload)?;
        }
        Ok(())
    }

    fn check_action(&self, action: &Action, workload: &Workload) -> Result<()> {
        let needed_workload = action.request().map(|request| if request.is_for_ping_pong() { PING } else { RETARGET });
        if needed_workload.is_some_and(|needed| needed.name != workload.name) {
            return Err(BadRequest::new(format_args!("This design has no request “{}”.", action.to_words()[0])));
        }
        let nodes = self.nodes();
        let is_known = |host: &&String| nodes.contains(host) || *host == REDIS_HOST && needed_workload.is_none();
        match action.hosts().into_iter().find(|host| !is_known(host)) {
            Some(host) => Err(BadRequest::new(format_args!(
                "A step uses “{host}”, but the nodes are {}. Add nodes, or remove that step.",
                nodes.join(", ")
            ))),
            None => Ok(()),
        }
    }

    pub(super) fn workload<'p>(&self, playground: &'p Playground) -> Result<&'p Workload> {
        let default = if self.is_ping_pong() { PING.name } else { RETARGET.name };
        let name = self.saved.as_ref().map_or(default, |saved| &saved.plan.workload);
        playground.registry.workload(name).map_err(BadRequest::new)
    }

    pub(super) fn is_ping_pong(&self) -> bool {
        self.systems[0].offers.contains(&Offer::Pings)
    }

    pub(super) fn nodes(&self) -> Vec<String> {
        let numbered = || (1..=self.node_count).map(|number| format!("n{number}")).collect();
        self.saved.as_ref().map_or_else(numbered, |saved| saved.plan.nodes.clone())
    }

    /// Returns the nodes, and Redis if a design uses it.
    pub(super) fn hosts(&self) -> Vec<String> {
        let has_redis = self.systems.iter().any(|system| system.redis.is_some());
        self.nodes().into_iter().chain(has_redis.then(|| REDIS_HOST.to_owned())).collect()
    }

    pub(super) fn requests(&self) -> impl DoubleEndedIterator<Item = &Request> {
        self.steps.iter().filter_map(|step| step.action.request())
    }

    /// Returns the faults that no step has ended.
    pub(super) fn ongoing_faults(&self) -> Vec<&Action> {
        let mut faults: Vec<&Action> = Vec::new();
        for Step { action, .. } in &self.steps {
            faults.retain(|fault| !action.ends(fault));
            if matches!(action, Action::Partition(_) | Action::CutLink(_) | Action::Fault { .. }) {
                faults.push(action);
            }
        }
        faults
    }

    pub(super) fn has_fault(&self, fault: &Action) -> bool {
        self.ongoing_faults().contains(&fault)
    }

    pub(super) fn is_down(&self, host: &str) -> bool {
        let restart = Action::Restart(host.to_owned());
        self.ongoing_faults().iter().any(|fault| restart.ends(fault))
    }

    /// Returns the hosts that the ongoing partition separates from the rest.
    pub(super) fn cut_off_hosts(&self) -> &[String] {
        let side = self.ongoing_faults().into_iter().find_map(|fault| match fault {
            Action::Partition(side) => Some(side.as_slice()),
            _ => None,
        });
        side.unwrap_or_default()
    }

    /// Returns the earliest time of a step.
    pub(super) fn start_ms(&self) -> u64 {
        self.saved.as_ref().map_or(START_MS, |saved| saved.plan.length_ms + saved.plan.deadline_ms)
    }

    /// Returns the fields that describe the scenario. Their values need no escaping in an address.
    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let join = |items: Vec<String>| items.join("~");
        let saved = self.saved.as_ref().map(|saved| {
            join(["all".to_owned()].into_iter().chain(saved.removed.iter().map(ToString::to_string)).collect())
        });
        let fields = [
            ("challenge", self.challenge.map(|challenge| challenge.name.to_owned())),
            ("solved", self.challenge.and(self.solved_after).map(|count| count.to_string())),
            ("saved", saved),
            ("system", self.challenge.is_none().then(|| self.systems[0].name.to_owned())),
            ("versus", self.systems.get(1).map(|system| system.name.to_owned())),
            ("nodes", (self.node_count != DEFAULT_NODES).then(|| self.node_count.to_string())),
            ("format", (!self.steps.is_empty()).then(|| FORMAT.to_string())),
            ("steps", (!self.steps.is_empty()).then(|| join(self.steps.iter().map(ToString::to_string).collect()))),
        ];
        fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    pub(super) fn address(&self, path: &str) -> String {
        let fields: Vec<String> = self.fields().iter().map(|(name, value)| format!("{name}={value}")).collect();
        format!("{path}?{}", fields.join("&"))
    }

    pub(super) fn with_steps(&self, steps: Vec<Step>) -> PageState {
        let solved_after = self.solved_after.filter(|&count| steps.get(..count) == self.steps.get(..count));
        PageState { steps, solved_after, ..self.clone() }
    }
}

impl SavedRun {
    /// Reads `all`, followed by the positions that are removed.
    fn parse(playground: &Playground, text: &str) -> Result<SavedRun> {
        let plan = playground.saved_run.clone().ok_or_else(|| {
            BadRequest::new("This address changes a saved run. Start `netsplit playground RUN` with that run.")
        })?;
        let removed = text.split('~').skip(1).map(str::parse).collect::<Result<_, _>>();
        Ok(SavedRun { plan, removed: removed.map_err(|_| BadRequest::new("“saved” must look like all~2~5."))? })
    }
}

/// Fails if the address names a format that this version cannot read.
fn check_format(query: Query<'_>) -> Result<()> {
    if query.number("format")?.is_some_and(|format| !READABLE_FORMATS.contains(&format)) {
        let (oldest, newest) = READABLE_FORMATS.into_inner();
        return Err(BadRequest::new(format_args!("“format” must be from {oldest} to {newest}.")));
    }
    Ok(())
}

fn find_challenge(name: &str) -> Result<&'static Challenge> {
    let challenge = CHALLENGES.iter().find(|challenge| challenge.name == name);
    challenge.ok_or_else(|| BadRequest::new(format_args!("There is no challenge “{name}”.")))
}
