//! The `actions` workload, which performs the `[actions.*]` tables of a config.
//!
//! | Module | Purpose |
//! |---|---|
//! | `definition`, `step` | Validate the config, and determine the origin of each placeholder's value. |
//! | `generate`, `random_values` | Generate the operations of a plan. |
//! | `carried_values` | Keeps the values of a regression test when a placeholder changes. |
//! | `client`, `run_state` | Perform the operations, and keep the logins and the captured values. |
//! | `login` | Finds the steps that log in, and lends logins to checks and tables. |
//! | `links` | Performs the shortener workloads with the actions of a `[links]` table. |
//! | `outcome`, `capture` | Interpret a response. |

mod capture;
mod carried_values;
mod client;
mod definition;
mod generate;
pub(crate) mod links;
mod login;
mod outcome;
mod random_values;
mod run_state;
mod step;
#[cfg(test)]
mod tests;

use std::time::Duration;

use netsplit_workloads::Workload;
use toml::de::DeTable;

pub(crate) use client::create_client;
use definition::Definitions;
pub(crate) use definition::{BUILT_IN_VALUES, exported_names, shared_value_names};
pub(crate) use generate::{clients_and_rate, generate_phases, generate_scripts, update_values};
pub(crate) use login::Login;

use crate::config_types::{ACTIONS_WORKLOAD, Action, Port, ProgramCluster, ValidationError, split_url};
use crate::placeholder_client::PLACEHOLDER_WORKLOAD;

/// The default of `request_timeout` for actions and links. A web request often makes several calls in sequence.
const DEFAULT_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The `actions` workload. Its operations depend on the config, so the deployment generates them. It has no checkers,
/// because the config's checks decide whether the application is correct.
pub(crate) static ACTIONS: Workload = Workload {
    name: ACTIONS_WORKLOAD,
    about: "performs the actions that the config file defines",
    ..PLACEHOLDER_WORKLOAD
};

/// Returns the first error in the actions of a config.
pub(crate) fn find_error(cluster: &ProgramCluster) -> Option<ValidationError> {
    Definitions::parse(cluster, &cluster.all_nodes()).err()
}

/// Makes the service in the URL of `links.resolve` the default of `client_service`.
pub(crate) fn choose_link_service(cluster: &mut ProgramCluster) {
    let find_service = || {
        let keys = cluster.application.links.as_ref()?.resolve.all_steps().last()?.request();
        let authority = split_url(keys.urls().next()?.1).0.or(keys.service.as_deref())?;
        cluster.find_service(authority.split(':').next()?)
    };
    if let Some(service) = find_service().filter(|_| !cluster.application.services.is_empty()) {
        cluster.application.client_service.get_or_insert(service.name);
    }
}

/// Declares the port in an action's URL for a service that declares none, so that the run waits until it listens.
pub(crate) fn declare_ports(cluster: &mut ProgramCluster) {
    let link_requests = cluster.application.links.iter().flat_map(|links| links.requests().map(|(_, request)| request));
    let actions = cluster.application.all_actions().map(|(_, action)| action).chain(link_requests);
    let steps = actions.flat_map(Action::all_steps);
    let find_port = |url: &str| {
        let (host, port) = split_url(url).0?.split_once(':')?;
        Some((cluster.find_service(host)?.name, port.parse().ok()?))
    };
    let ports: Vec<(String, u16)> = steps.filter_map(|step| find_port(step.request().urls().next()?.1)).collect();
    for (name, target) in ports {
        if let Some(service) = cluster.application.services.get_mut(&name).filter(|service| service.ports.is_empty()) {
            service.ports.push(Port { target, published: None });
        }
    }
}

/// Fills in the request timeout, the rate of links and the ids of the actions, unless the config file `document` sets
/// them. The config must be valid.
pub(crate) fn apply_defaults(cluster: &mut ProgramCluster, document: &DeTable<'_>) {
    if !cluster.application.has_user_requests() {
        return;
    }
    if cluster.application.actions.is_empty() {
        cluster.rate.get_or_insert(links::DEFAULT_RATE);
    }
    if !document.contains_key("request_timeout") && !document.contains_key("deadline") {
        cluster.deadline = DEFAULT_REQUEST_TIMEOUT;
    }
    let definitions = Definitions::parse(cluster, &cluster.all_nodes()).expect("the config was validated");
    for (name, action) in &mut cluster.application.actions {
        action.id = action.id.take().or_else(|| default_id(&definitions, name));
    }
}

/// Returns whether the action `name` has an id, including a default id that has not been applied yet.
pub(crate) fn has_id(cluster: &ProgramCluster, name: &str) -> bool {
    let has_default_id = |definitions: Definitions| default_id(&definitions, name).is_some();
    cluster.application.actions.get(name).is_some_and(|action| {
        action.has_id() || Definitions::parse(cluster, &cluster.all_nodes()).is_ok_and(has_default_id)
    })
}

fn default_id(definitions: &Definitions, action_name: &str) -> Option<String> {
    let built_in_values = &definitions.actions[action_name].built_in_values;
    ["unique", "uuid"].into_iter().find(|name| built_in_values.contains(name)).map(|name| format!("{{{name}}}"))
}
