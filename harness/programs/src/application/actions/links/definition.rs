//! Validates the requests of a `[links]` table.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::application::actions::definition::{Definition, exported_names};
use crate::config_types::{Action, Links, ValidationError, new_error};
use crate::requests::ServiceDirectory;

/// The name of a link's short code.
pub(super) const CODE: &str = "code";

/// The name of a link's target.
pub(super) const URL: &str = "url";

/// Returns the definition of each request, by its key in the table.
pub(in crate::application::actions) fn parse_requests(
    links: &Links,
    directory: &Arc<ServiceDirectory>,
) -> Result<BTreeMap<&'static str, Definition>, ValidationError> {
    if directory.cluster.application.api.is_some() {
        return Err(new_error("api", "`api` and `[links]` both describe the requests; keep only one"));
    }
    if links.none.texts.iter().any(String::is_empty) {
        return Err(new_error("links.none", "an empty text in `none` would match every response; remove it"));
    }

    let mut definitions = BTreeMap::new();
    for (key, request) in links.requests() {
        let path = format!("links.{key}");
        let to_error = |reason: &str| new_error(&path, format!("`{path}` {reason}"));
        check_keys(request).map_err(to_error)?;

        let request = with_defaults(key, request, links);
        let definition = Definition::parse(&path, &request, available_names(key, links), directory)?;
        check_placeholders(key, &definition, links).map_err(to_error)?;
        definitions.insert(key, definition);
    }

    let resolving_node = last(&definitions["resolve"].steps).task.nodes().first();
    let service = resolving_node.and_then(|node| directory.cluster.service_name_of(node));
    if let Some(service) = service.filter(|service| directory.cluster.client_service() != Some(service)) {
        let reason = format!("`links.resolve` goes to `{service}`; set `client_service = \"{service}\"`");
        return Err(new_error("links.resolve", reason));
    }
    Ok(definitions)
}

fn last<T>(steps: &[T]) -> &T {
    steps.last().expect("an action has a step")
}

/// Rejects the keys of an action that would make the outcome of an operation unsound, or that have no effect.
fn check_keys(request: &Action) -> Result<(), &'static str> {
    let steps = request.all_steps();
    if steps.iter().any(|step| step.request().urls().next().is_none()) {
        return Err("needs an HTTP request; add `get`, `post`, `put`, `patch` or `delete`");
    }
    if steps.iter().chain([request]).any(|step| step.retries.is_some()) {
        return Err("cannot have `retries`, because a retry can repeat an effect; remove the key");
    }
    if request.weight.is_some() || request.id.is_some() {
        return Err("has no `weight` or `id`; to save the ID of a link, write `capture = { id = \"/id\" }`");
    }
    Ok(())
}

fn with_defaults(key: &str, request: &Action, links: &Links) -> Action {
    let mut request = request.clone();
    let step = match request.steps.last_mut() {
        Some(step) => step,
        None => &mut request,
    };
    let creation = last(links.create.all_steps());
    let has_url_of_creation = step.request().urls().eq(creation.request().urls());

    if key == "resolve" {
        step.follow_redirects.get_or_insert(false);
    }
    // The code in the response shows whether the service has granted the alias or has chosen another code.
    if key == "claim"
        && has_url_of_creation
        && let Some(location) = creation.capture.get(CODE)
    {
        step.capture.entry(CODE.to_owned()).or_insert_with(|| location.clone());
    }
    request
}

/// Returns the names of the values that the client gives to a request.
fn available_names(key: &str, links: &Links) -> BTreeSet<String> {
    let mut names = BTreeSet::from([CODE.to_owned()]);
    if !["create", "claim"].contains(&key) {
        names.extend(exported_names(&links.create).cloned());
    }
    if !["resolve", "delete"].contains(&key) {
        names.insert(URL.to_owned());
    }
    names
}

/// Checks that a request sends and captures everything that its operation needs.
fn check_placeholders(key: &str, definition: &Definition, links: &Links) -> Result<(), &'static str> {
    let sends = |name: &str| definition.given_values.contains(name);
    let names_link = definition.given_values.iter().any(|name| name != URL);

    match key {
        "create" | "claim" | "update" if !sends(URL) => Err("must send the target of the link; add `{url}`"),
        "create" if !sends(CODE) && !definition.exports.contains(CODE) => {
            Err("must capture the code of the new link; add a location such as `capture = { code = \"/code\" }`")
        }
        "claim" if !sends(CODE) => Err("must send the alias; add `{code}`"),
        "resolve" | "update" | "delete" if !names_link => {
            Err("must name the link; add `{code}` or another value that `links.create` captures")
        }
        "resolve" if links.claim.is_some() && definition.given_values.iter().any(|name| name != CODE) => {
            Err("must also find an alias, which has only a code; name the link with `{code}` alone")
        }
        _ => Ok(()),
    }
}
