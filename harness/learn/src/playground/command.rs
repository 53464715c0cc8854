//! Applies a click, which a form sends as the field `do`, to the scenario in the form's other fields.

use netsplit_runtime::clients::shortener::short_code;

use super::run::DesignRun;
use super::scenario::{PageState, Query};
use super::step::{Action, HostFault, Step};
use super::{BadRequest, Playground, Result, urls};

/// Returns the scenario after the click.
pub(super) fn apply(playground: &Playground, command: &str, query: Query<'_>) -> Result<PageState> {
    let mut scenario = PageState::parse(playground, query)?;
    match command {
        "choose" => choose_designs(playground, &mut scenario, query)?,
        "solve" => solve(playground, &mut scenario)?,
        _ => {
            let action = read_action(command, query)?;
            check_has_effect(&scenario, &action)?;
            remember_solution(playground, &mut scenario)?;
            scenario.steps.push(Step { at_ms: query.number("now")?.unwrap_or_default(), action });
        }
    }
    scenario.validate(playground)?;
    Ok(scenario)
}

/// Notes in the scenario that its steps solve the challenge, so that the challenge stays solved after further steps.
fn remember_solution(playground: &Playground, scenario: &mut PageState) -> Result<()> {
    if let Some(challenge) = scenario.challenge
        && scenario.solved_after.is_none()
        && challenge.is_solved_after(playground, scenario, scenario.steps.len())?
    {
        scenario.solved_after = Some(scenario.steps.len());
    }
    Ok(())
}

/// Reads an action. Its arguments are part of the command, as in `crash.n1`, or else in the other fields.
fn read_action(command: &str, query: Query<'_>) -> Result<Action> {
    if command.contains('.') {
        return Action::from_words(&command.split('.').collect::<Vec<_>>());
    }

    let fields: &[&str] = match command {
        "create" => &["node", "page"],
        "update" => &["node", "link", "page"],
        "read" => &["node", "link"],
        "claim" => &["node", "alias", "page"],
        "ping" => &["node"],
        "count" => &["node", "producer"],
        "partition" => &["side"],
        "heal" | "reconnect" | "wait" => &[],
        _ => &["host"],
    };
    let mut words = vec![command];
    for &field in fields {
        if query.get(field).is_none() {
            return Err(BadRequest::new(match field {
                "link" => "There is no link yet. Create one, or claim an alias.".to_owned(),
                "side" => "Select the hosts to cut off first.".to_owned(),
                _ => format!("Fill in the {field} first."),
            }));
        }
        words.extend(query.all(field));
    }
    Action::from_words(&words)
}

/// Refuses a fault or a repair that would change nothing.
fn check_has_effect(scenario: &PageState, action: &Action) -> Result<()> {
    let reason = match action {
        Action::Restart(host) if !scenario.is_down(host) => {
            format!("{host} is running. Crash it or power it off first.")
        }
        Action::Fault { host, kind: HostFault::Crash } if scenario.is_down(host) => format!("{host} is already down."),
        Action::Partition(side) if side.len() == scenario.hosts().len() => "Leave a host on the other side.".to_owned(),
        _ => return Ok(()),
    };
    Err(BadRequest::new(reason))
}

fn choose_designs(playground: &Playground, scenario: &mut PageState, query: Query<'_>) -> Result<()> {
    let chosen = |field, parameters_field| {
        let design = query.get(field)?;
        // Students also separate the parameters with spaces or commas.
        let parameters = query.get(parameters_field).unwrap_or_default().split([':', ',', ' ']);
        let parts: Vec<&str> = [design].into_iter().chain(parameters.filter(|part| !part.is_empty())).collect();
        Some(playground.registry.system(&parts.join(":")).map_err(BadRequest::new))
    };
    let was_ping_pong = scenario.is_ping_pong();
    let first = chosen("first", "first-parameters").transpose()?.unwrap_or(scenario.systems[0]);
    let second = chosen("second", "second-parameters").transpose()?;
    scenario.systems = [first].into_iter().chain(second).collect();
    if scenario.is_ping_pong() != was_ping_pong {
        scenario.steps.clear();
        scenario.systems.retain(|system| system.offers.first() == first.offers.first());
    }
    if scenario.saved.is_none() {
        let named_count = playground.registry.variant(first.name, None).map_err(BadRequest::new)?.node_count();
        scenario.node_count = named_count.or(query.number("node-count")?).unwrap_or(scenario.node_count);
    }
    Ok(())
}

/// Replaces the steps with the solution of the challenge. Each step waits for the previous one, as it does for a student.
fn solve(playground: &Playground, scenario: &mut PageState) -> Result<()> {
    let challenge = scenario.challenge.ok_or_else(|| BadRequest::new("Choose a challenge first."))?;
    scenario.steps.clear();
    scenario.solved_after = None;
    for text in challenge.steps {
        let text = text.replace("LINK", &short_code(&urls::to_url("soup", 0)));
        let action = Action::from_words(&text.split(' ').collect::<Vec<_>>())?;
        let at_ms = DesignRun::now_ms(scenario, &DesignRun::all(playground, scenario)?);
        scenario.steps.push(Step { at_ms, action });
    }
    Ok(())
}
