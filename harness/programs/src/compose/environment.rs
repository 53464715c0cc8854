//! Resolves the settings `environment` and `env_file`.

use std::collections::BTreeMap;

use crate::compose::node::Node;
use crate::compose::session::Session;
use crate::compose::{Result, Variables, dotenv, keys};

/// Returns the environment variables of a service. `environment` takes precedence over `env_file`.
pub(crate) fn resolve(service: &Node, session: &mut Session) -> Result<BTreeMap<String, Option<String>>> {
    let explicit = assignments(service, "environment", session)?;
    let mut from_files = Variables::new();
    for entry in service.get_list("env_file")? {
        let path_node = if entry.as_text().is_some() {
            entry
        } else {
            keys::check(entry, "path required format")?;
            entry.require("path")?
        };
        let path = path_node.path()?;
        if !entry.get("required").map_or(Ok(true), Node::boolean)? && !path.exists() {
            continue;
        }
        let lookup = |name: &str| entry.source.variables.get(name).or_else(|| explicit.get(name)?.as_ref()).cloned();
        match entry.get("format") {
            None => dotenv::read(&path, &entry.location(), &lookup, &mut from_files, session)?,
            Some(format) if format.text()? == "raw" => {
                dotenv::parse_raw(&session.read_file(&path, &entry.location())?, &lookup, &mut from_files);
            }
            Some(format) => return Err(format.expected("`raw`")),
        }
    }
    session.external_values.extend(from_files.clone());
    Ok(from_files.into_iter().map(|(name, value)| (name, Some(value))).chain(explicit).collect())
}

/// Returns the variables under `key`. A variable without a value gets the value of the project's variable, if any.
pub(crate) fn assignments(parent: &Node, key: &str, session: &mut Session) -> Result<BTreeMap<String, Option<String>>> {
    let mut variables = BTreeMap::new();
    for (name, node) in parent.get_entries(key)? {
        let value =
            if node.is_null() { node.source.variables.get(name).cloned() } else { Some(node.text()?.to_owned()) };
        session.charge(value.as_ref().map_or(0, String::len)).map_err(|message| node.error(message))?;
        if node.is_null() {
            session.external_values.extend(value.clone().map(|value| (name.to_owned(), value)));
        }
        variables.insert(name.to_owned(), value);
    }
    Ok(variables)
}
