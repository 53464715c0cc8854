//! Validates the `fault_commands` and `versions` tables, and decides which application faults a config tolerates.

use netsplit_nemesis::family::Family;
use netsplit_nemesis::program_faults::ORIGINAL_VERSION;

use crate::config_types::{ProgramCluster, ValidationError, new_error};

/// The maximum length of the name of a fault command or a version, in bytes.
const MAX_NAME_BYTES: usize = 64;

/// Returns the families that a program tolerates in addition to `listed_families`. A mild form of a tolerated fault is
/// tolerated, and so is a fault that the config itself defines. `is_default` is true if the config has no `tolerates`.
pub(crate) fn implied_families(listed_families: &[&str], is_default: bool) -> Vec<&'static str> {
    let is_listed = |family: Family| listed_families.contains(&family.name());
    let is_implied = |family| match family {
        Family::Stop | Family::KillChild | Family::CallCrash => is_listed(Family::Crash),
        Family::Connection | Family::Call | Family::Dns => is_listed(Family::Partition),
        Family::Command | Family::Upgrade => true,
        Family::NewAddress => is_default,
        _ => false,
    };

    let candidates = [Family::Connection, Family::Stop].into_iter().chain(Family::PROGRAM_ONLY);
    candidates.filter(|family| is_implied(*family) && !is_listed(*family)).map(Family::name).collect()
}

/// Returns the first mistake in the `fault_commands` and `versions` tables.
pub(crate) fn find_error(cluster: &ProgramCluster) -> Option<ValidationError> {
    let application = &cluster.application;
    for (name, command) in &application.fault_commands {
        if let Some(reason) = find_entry_error(cluster, name, std::slice::from_ref(&command.service)) {
            return Some(new_error(&format!("fault_commands.{name}"), reason));
        }
    }
    application.versions.iter().find_map(|(name, version)| {
        let is_invalid_variable =
            |(name, value): (&String, &String)| name.is_empty() || name.contains(['=', '\0']) || value.contains('\0');
        let reason = if name == ORIGINAL_VERSION {
            format!(
                "the name `{ORIGINAL_VERSION}` refers to the version that a service starts with; choose another name"
            )
        } else if version.services.is_empty() {
            "`services` is empty; list the services that have this version".to_owned()
        } else if version.command.is_none() && version.environment.is_empty() {
            "the version changes nothing; set `command` or `environment`".to_owned()
        } else if version.environment.iter().any(is_invalid_variable) {
            "the name of an environment variable must not be empty or contain `=`, and no text may contain NUL"
                .to_owned()
        } else {
            find_entry_error(cluster, name, &version.services)?
        };
        Some(new_error(&format!("versions.{name}"), reason))
    })
}

/// Checks the name and the services of a fault command or a version.
fn find_entry_error(cluster: &ProgramCluster, name: &str, services: &[String]) -> Option<String> {
    let is_valid_name = (1..=MAX_NAME_BYTES).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_valid_name {
        return Some(format!("the name must consist of 1 to {MAX_NAME_BYTES} letters, digits, `-`, `_` and `.`"));
    }
    services.iter().find_map(|host| match cluster.find_service(host) {
        None => Some(cluster.unknown_service_message(host)),
        Some(service) => {
            service.is_job.then(|| format!("`{host}` is a one-shot job; name a service that keeps running"))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::implied_families;
    use crate::config::parse;

    #[test]
    fn a_program_that_does_not_tolerate_crashes_is_not_killed() {
        assert_eq!(implied_families(&["partition", "dns"], false), ["connection", "call", "command", "upgrade"]);
    }

    #[test]
    fn mistakes_are_reported_with_their_line() {
        let base = "command = 'api'\n[set]\nadd = { put = '/{value}' }\nread = { get = '/' }\n";
        for (table, expected) in [
            ("[fault_commands.a]\nservice = 'db'\nrun = 'true'", "unknown service `db`"),
            ("[versions.original]\nservices = ['n']\ncommand = 'b'", "choose another name"),
            ("[versions.v2]\nservices = ['n']", "changes nothing"),
        ] {
            let (line, message) = parse(&format!("{base}{table}")).expect_err(table);
            assert!(line == 5 && message.contains(expected), "line {line}: {message}");
        }
    }
}
