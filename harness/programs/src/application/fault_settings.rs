//! Validates the keys that aim faults at services, and the `[recovery]` table.

use std::time::Duration;

use crate::config_types::{ProgramCluster, ValidationError, new_error};

/// The upper limit for `recovery.within` and `recovery.max_data_loss`.
const MAX_BOUND: Duration = Duration::from_hours(1);
/// The range of `recovery.max_wait`.
const WAIT_RANGE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_hours(13));
/// The maximum number of names in a list of services, and of observed links.
const MAX_ENTRIES: usize = 1024;

impl ProgramCluster {
    /// Returns the first error in `never_crash`, `never_fault`, `fault_targets` or `[recovery]`.
    pub(crate) fn find_fault_setting_error(&self) -> Option<ValidationError> {
        self.find_target_error().or_else(|| self.find_recovery_error())
    }

    fn find_target_error(&self) -> Option<ValidationError> {
        let (application, nodes) = (&self.application, self.all_nodes());
        if application.topology.as_ref().is_some_and(|topology| topology.links.len() > MAX_ENTRIES) {
            return Some(new_error("", format!("the application has more than {MAX_ENTRIES} links between services")));
        }
        let recovery = application.recovery.clone().unwrap_or_default();
        for (key, names) in [
            ("recovery.allow_exit", &recovery.allow_exit),
            ("recovery.data_stores", &recovery.data_stores),
            ("never_crash", &application.never_crash),
            ("never_fault", &application.never_fault),
            ("fault_targets", &application.fault_targets),
        ] {
            if names.len() > MAX_ENTRIES {
                return Some(new_error(key, format!("`{key}` has {} names; the limit is {MAX_ENTRIES}", names.len())));
            }
            if let Some(name) = names.iter().find(|name| self.service_nodes(name, &nodes).is_empty()) {
                return Some(new_error(key, format!("`{key}`: {}", self.unknown_service_message(name))));
            }
        }
        let exempt_nodes: Vec<String> =
            application.never_fault.iter().flat_map(|name| self.service_nodes(name, &nodes)).collect();
        application.fault_targets.iter().find_map(|name| {
            let targets = self.service_nodes(name, &nodes);
            let reason = if targets.iter().all(|node| self.is_job_node(node)) {
                format!("`{name}` is a one-shot job, which ends before the first fault; remove it from `fault_targets`")
            } else if targets.iter().all(|node| exempt_nodes.contains(node)) {
                format!("`{name}` is in both `fault_targets` and `never_fault`; remove it from one of them")
            } else {
                return None;
            };
            Some(new_error("fault_targets", reason))
        })
    }

    fn find_recovery_error(&self) -> Option<ValidationError> {
        let settings = self.application.recovery.as_ref()?;
        if self.real_time || self.maelstrom.is_some() {
            let mode = if self.real_time { "in real-time mode" } else { "for Maelstrom nodes" };
            return Some(new_error("recovery", format!("the recovery checks do not work {mode}; remove `[recovery]`")));
        }
        if !settings.data_stores.is_empty() && settings.max_data_loss.is_none() {
            return Some(new_error("recovery.data_stores", "`data_stores` has no effect without `max_data_loss`"));
        }
        let min_wait = WAIT_RANGE.0.max(settings.within.unwrap_or_default());
        let ranges = [
            ("recovery.within", settings.within, Duration::from_millis(1), MAX_BOUND),
            ("recovery.max_data_loss", settings.max_data_loss, Duration::ZERO, MAX_BOUND),
            ("recovery.max_wait", settings.max_wait, min_wait, WAIT_RANGE.1),
        ];
        ranges.into_iter().find_map(|(key, value, min, max)| {
            let value = value.filter(|value| !(min..=max).contains(value))?;
            let [value, min, max] = [value, min, max].map(humantime::format_duration);
            Some(new_error(key, format!("`{key}` is {value}; it must be from {min} to {max}")))
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::config::parse;

    #[test]
    fn mistakes_are_reported_with_their_line() {
        let config =
            "command = 'api'\nset = { add.put = '/{value}', read.get = '/' }\nservices.payments.command = 'pay'";
        for (line, expected) in [
            ("never_crash = ['payments', 'n2']", None),
            ("recovery = { within = '5s', min_success_rate = '99.5%', max_data_loss = '0s', max_wait = '1m' }", None),
            ("never_crash = ['payment']", Some("did you mean `payments`")),
            ("never_fault = ['db']", Some("`never_fault`: unknown service `db`")),
            ("fault_targets = ['payments1']\nnever_fault = ['payments']", Some("remove it from one of them")),
            ("recovery.min_success_rate = 0.9", Some("such as \"99.5%\"")),
            ("recovery = { within = '1m', max_wait = '5s' }", Some("it must be from 1m to 13h")),
            ("recovery.witin = '5s'", Some("did you mean `within`")),
        ] {
            match (parse(&format!("{config}\n{line}")), expected) {
                (Ok(_), None) => {}
                (Err((4, message)), Some(expected)) if message.contains(expected) => {}
                (result, _) => panic!("{line}: {:?}", result.err()),
            }
        }
    }
}
