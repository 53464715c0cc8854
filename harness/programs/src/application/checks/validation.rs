//! Finds mistakes in the tables `[always]`, `[eventually]` and `[sometimes]`.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value as Json;

use super::sources::Sources;
use crate::application::actions;
use crate::config_types::{Check, Condition, ProgramCluster, ValidationError, new_error};
use crate::diagnosis::checks::{anomaly_name, checker_name};
use crate::diagnosis::records::checks::CheckKind;
use crate::requests::ServiceDirectory;
use crate::suggestions::unknown_name_message;

/// The maximum number of checks in a config.
const MAX_CHECKS: usize = 200;

/// The maximum length of a check's name, in characters.
const MAX_NAME_CHARS: usize = 120;

/// The range of `within`, `every` and `timeout`.
const MIN_PERIOD: Duration = Duration::from_millis(10);
const MAX_PERIOD: Duration = Duration::from_hours(24);

/// The keys that set a condition, for error messages.
const CONDITION_KEYS: &str =
    "`no_rows`, `some_rows`, `equals`, `at_least`, `at_most`, `unique`, `same_as` or `contains`";

impl ProgramCluster {
    /// Returns the first mistake in a check.
    pub(crate) fn find_check_error(&self) -> Option<ValidationError> {
        let directory = self.application.has_checks().then(|| ServiceDirectory::new(self, &self.all_nodes()))?;
        let mut names_by_signature = BTreeMap::new();
        self.application.checks().enumerate().find_map(|(position, (kind, name, check))| {
            let table = checker_name(kind);
            let reason = if position == MAX_CHECKS {
                format!("a config can have at most {MAX_CHECKS} checks")
            } else if name.trim().is_empty() || name.chars().count() > MAX_NAME_CHARS || name.contains(char::is_control)
            {
                format!("the name must be one line of 1 to {MAX_NAME_CHARS} characters")
            } else if let Some(other_name) = names_by_signature.insert((table, anomaly_name(name)), name) {
                format!("the name differs from \"{other_name}\" only in case or punctuation; rename one of the checks")
            } else {
                find_condition_error(check)
                    .or_else(|| find_status_error(check))
                    .or_else(|| find_timing_error(kind, check))
                    .or_else(|| self.find_reference_error(kind, check))
                    .or_else(|| Some(Sources::new(check, &directory).err()?.reason))?
            };
            Some(check_error(kind, name, &reason))
        })
    }

    /// Returns the first placeholder that a check would send as it was typed.
    pub(crate) fn find_unfilled_placeholder(&self) -> Option<ValidationError> {
        let directory = self.application.has_checks().then(|| ServiceDirectory::new(self, &self.all_nodes()))?;
        self.application.checks().find_map(|(kind, name, check)| {
            Some(check_error(kind, name, &Sources::new(check, &directory).ok()?.placeholder_mistake?))
        })
    }

    fn find_reference_error(&self, kind: CheckKind, check: &Check) -> Option<String> {
        if self.real_time && check.commands().next().is_some() {
            return Some("`run` is not supported with `real_time`; use a request, or run in simulated time".into());
        }
        let (name, actions) = (check.contains.as_ref()?, &self.application.actions);
        let other_actions: Vec<&str> = actions.keys().filter(|other| *other != name).map(String::as_str).collect();
        if let Some(deleter) =
            check.deleted_by.iter().flatten().find(|deleter| !other_actions.contains(&deleter.as_str()))
        {
            return Some(format!(
                "in `deleted_by`: {}",
                unknown_name_message(("action", "actions"), deleter, &other_actions)
            ));
        }
        match actions.get(name) {
            _ if kind == CheckKind::Sometimes => Some("`contains` belongs in [always] or [eventually]".into()),
            _ if check.for_each.is_some() => Some("`contains` needs all IDs in one result; remove `for_each`".into()),
            None if actions.is_empty() => Some(format!("`contains` names an action; add the table [actions.{name}]")),
            None => Some(unknown_name_message(
                ("action", "actions"),
                name,
                &actions.keys().map(String::as_str).collect::<Vec<_>>(),
            )),
            Some(_) => (!actions::has_id(self, name))
                .then(|| format!("the action `{name}` has no ID; use {{unique}} in its request, or set its key `id`")),
        }
    }
}

fn check_error(kind: CheckKind, name: &str, reason: &str) -> ValidationError {
    let table = checker_name(kind);
    // A dot would be read as the separator of a key path.
    let location = if name.contains('.') { name.to_owned() } else { format!("{table}.{name}") };
    new_error(&location, format!("\"{name}\" in [{table}]: {reason}"))
}

fn find_condition_error(check: &Check) -> Option<String> {
    if let [(first_key, _), (second_key, _), ..] = check.conditions().as_slice() {
        return Some(format!("`{first_key}` and `{second_key}` are two conditions; write a separate check for each"));
    }
    for (key, value) in [("no_rows", &check.no_rows), ("some_rows", &check.some_rows)] {
        match value {
            Some(Json::String(_)) if check.request().has_request() || check.run.is_some() => {
                return Some(format!("the check already has a query; write `{key} = true`"));
            }
            None | Some(Json::Bool(true) | Json::String(_)) => {}
            Some(_) => return Some(format!("`{key}` must be `true` or an SQL query")),
        }
    }
    if check.deleted_by.is_some() && check.contains.is_none() {
        return Some("`deleted_by` has no effect without `contains`; remove it".into());
    }
    match check.condition() {
        Condition::Succeeds | Condition::SomeRows | Condition::Contains(_)
            if check.allow_missing && check.key_query().is_none() =>
        {
            Some("`allow_missing` has no effect with this condition; remove it".into())
        }
        Condition::InRange { min: Some(min), max: Some(max) } if min.as_f64() > max.as_f64() => {
            Some(format!("no value is at least {min} and at most {max}; swap the limits"))
        }
        Condition::Succeeds if check.sql.is_some() || check.redis.is_some() || check.value.is_some() => {
            Some(format!("the check has no condition; add {CONDITION_KEYS}"))
        }
        _ => None,
    }
}

fn find_status_error(check: &Check) -> Option<String> {
    let (valid_range, noun) =
        if check.run.is_some() { (0..=255, "an exit status") } else { (100..=599, "an HTTP status") };
    let skipped = check.skip_status.iter().flatten().map(|status| ("skip_status", *status));
    let mut statuses = check.status.map(|status| ("status", status)).into_iter().chain(skipped);
    statuses.find_map(|(key, status)| {
        if check.run.is_none() && !check.is_http() {
            Some(format!("`{key}` applies only to an HTTP request or a command; remove it"))
        } else if key == "skip_status" && Some(status) == check.status {
            Some(format!("{status} is in both `status` and `skip_status`; remove it from one of them"))
        } else {
            (!valid_range.contains(&status)).then(|| format!("{status} in `{key}` is not {noun}"))
        }
    })
}

fn find_timing_error(kind: CheckKind, check: &Check) -> Option<String> {
    if check.within.is_some() && kind != CheckKind::Eventually {
        return Some("`within` applies only to [eventually]; remove it or move the check".into());
    }
    if check.every.is_some() && kind == CheckKind::Eventually {
        return Some("`every` applies only to [always] and [sometimes]; remove it".into());
    }
    let periods = [("within", check.within), ("every", check.every), ("timeout", check.timeout)];
    let (key, _) = periods
        .iter()
        .find(|(_, period)| period.is_some_and(|period| !(MIN_PERIOD..=MAX_PERIOD).contains(&period.0)))?;
    Some(format!("`{key}` must be from 10ms to 24h"))
}
