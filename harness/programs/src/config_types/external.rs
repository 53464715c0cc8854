//! Keeps secrets, and values from the environment, out of the files that store a config.
//!
//! A stored config has the names of the sources in place of each string that contains such a value. Whole strings are
//! replaced, because a value may be quoted or embedded in a URL. A replay takes these strings from the project again.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::untrusted::shell_quote;
use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use crate::config_types::ProgramCluster;
pub use crate::config_types::secret_names::{names_password, names_secret};

/// A shorter value, such as `1` or `debug`, occurs inside unrelated strings by chance.
pub const MIN_DISTINCTIVE_CHARS: usize = 8;

/// The names of the sources of each string, keyed by the JSON pointer of the string in a serialized config.
pub(crate) type Sources = BTreeMap<String, BTreeSet<String>>;

fn placeholder(names: &BTreeSet<String>) -> String {
    format!("<from {}>", names.iter().map(String::as_str).collect::<Vec<_>>().join(", "))
}

/// Returns whether the string `text` at `pointer` uses `value` as a password, whatever the name of its source is.
fn uses_as_password(pointer: &str, text: &str, value: &str) -> bool {
    let key = pointer.rsplit('/').next().unwrap_or_default();
    text == value && names_password(key) || text.contains(&format!(":{value}@"))
}

/// Returns whether the string `text` at `pointer` may hold an external `value`.
fn holds_value(pointer: &str, text: &str, value: &str, is_secret: bool) -> bool {
    let is_setting = match pointer.split('/').collect::<Vec<_>>()[1..] {
        [.., "password"]
        | ["application", "services", _, "environment" | "files", _]
        | ["application", "services", _, "database", "user" | "name"] => true,
        ["application", "services", _, "command" | "prepare" | "health_check", ..] => false,
        _ => return false,
    };
    let occurs = |part: &str| {
        let is_distinctive = part.len() >= MIN_DISTINCTIVE_CHARS || part.len() > 2 && is_secret;
        is_distinctive && (text.contains(part) || text.contains(&shell_quote(part)))
    };
    // A command is split into words after its variables have been substituted.
    if occurs(value) || !is_setting && value.split([' ', '\n', '\t', '"', '\'', '\\']).any(occurs) {
        return true;
    }
    is_setting && !value.is_empty() && text == value
}

fn visit_strings(json: &Json, pointer: &str, visit: &mut dyn FnMut(&str, &str)) {
    match json {
        Json::String(text) => visit(pointer, text),
        Json::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                visit_strings(item, &format!("{pointer}/{index}"), visit);
            }
        }
        Json::Object(members) => {
            for (name, member) in members {
                visit_strings(member, &format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1")), visit);
            }
        }
        _ => {}
    }
}

impl ProgramCluster {
    pub(crate) fn to_json(&self) -> Json {
        serde_json::to_value(self).expect("a config has only string keys")
    }

    /// Records which strings contain one of `values`. Each value comes with the name of its source.
    pub fn mark_external_values(&mut self, values: &BTreeSet<(String, String)>) {
        let json = self.to_json();
        let mut secret_names: BTreeSet<&String> =
            values.iter().map(|(name, _)| name).filter(|name| names_secret(name)).collect();
        visit_strings(&json, "", &mut |pointer, text| {
            let passwords = values.iter().filter(|(_, value)| uses_as_password(pointer, text, value));
            secret_names.extend(passwords.map(|(name, _)| name));
        });

        visit_strings(&json, "", &mut |pointer, text| {
            let sources =
                values.iter().filter(|(name, value)| holds_value(pointer, text, value, secret_names.contains(name)));
            let names: BTreeSet<String> = sources.map(|(name, _)| name.clone()).collect();
            if !names.is_empty() {
                self.application.external.insert(pointer.to_owned(), names);
            }
        });
    }

    /// Returns the config in the form in which it may be stored.
    #[must_use]
    pub fn without_external_values(&self) -> ProgramCluster {
        self.replace_external_strings(|_, names| Some(placeholder(names).into()))
    }

    /// Returns a checksum of the strings from each source, which is too short to confirm a guessed value. Passwords and the
    /// project's path are left out, because they often differ between the jobs of one pipeline.
    pub fn external_checksums(&self) -> BTreeMap<String, String> {
        let json = self.to_json();
        let project_dir = self.config_dir().display().to_string();
        let mut checksums: BTreeMap<String, String> = BTreeMap::new();
        for (pointer, names) in
            self.application.external.iter().filter(|(_, names)| !names.iter().any(|name| names_password(name)))
        {
            let text = json.pointer(pointer).and_then(Json::as_str).unwrap_or_default().replace(&project_dir, "");
            for name in names {
                let checksum = checksums.entry(name.clone()).or_default();
                *checksum = hex::encode(&Sha256::digest(format!("{checksum}{text}"))[..2]);
            }
        }
        checksums
    }

    /// Returns each string that contains an external value, after the name of one of its sources.
    pub fn external_strings(&self) -> BTreeSet<(String, String)> {
        let json = self.to_json();
        let to_pair = |(pointer, names): (&String, &BTreeSet<String>)| {
            Some((names.first()?.clone(), json.pointer(pointer)?.as_str()?.to_owned()))
        };
        self.application.external.iter().filter_map(to_pair).collect()
    }

    /// Returns each string that contains an external value, after its own key, such as the name of its variable.
    pub fn external_settings(&self) -> Vec<(String, String)> {
        let json = self.to_json();
        let to_pair = |pointer: &String| {
            Some((pointer.rsplit('/').next()?.to_owned(), json.pointer(pointer)?.as_str()?.to_owned()))
        };
        self.application.external.keys().filter_map(to_pair).collect()
    }

    /// Returns the names of the sources whose values have not been restored.
    pub fn missing_external_values(&self) -> BTreeSet<&str> {
        let json = self.to_json();
        let mut missing = BTreeSet::new();
        for (pointer, names) in &self.application.external {
            if json.pointer(pointer).is_some_and(|text| *text == placeholder(names)) {
                missing.extend(names.iter().map(String::as_str));
            }
        }
        missing
    }

    pub(crate) fn replace_external_strings(
        &self,
        replacement: impl Fn(&str, &BTreeSet<String>) -> Option<Json>,
    ) -> ProgramCluster {
        if self.application.external.is_empty() {
            return self.clone();
        }
        let mut json = self.to_json();
        for (pointer, names) in &self.application.external {
            if let Some((string, new_string)) = json.pointer_mut(pointer).zip(replacement(pointer, names)) {
                *string = new_string;
            }
        }
        // Only an edited file can have a pointer to something other than free text.
        ProgramCluster::from_json(json).unwrap_or_else(|_| self.clone())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_strings_with_an_external_value_are_left_out() {
        let service = json!({
            "command": ["server", "--hz", "1", "--auth=pw1", "a-long-word"],
            "environment": { "DEBUG": "1", "URL": "redis://:pw1@db", "PORT": "8001" },
            "files": { "/run/start": format!("login {}", shell_quote("it's a secret")) },
        });
        let config = json!({ "command": "x", "application": { "services": { "db": service } } });
        let mut cluster = ProgramCluster::from_json(config).unwrap();
        let values = [
            ("DEBUG", "1"),
            ("DB_PASSWORD", "pw1"),
            ("MOTTO", "it's a secret"),
            ("EMPTY", ""),
            ("ARGS", "-x 'a-long-word'"),
        ];
        cluster.mark_external_values(&values.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
        let stored = cluster.without_external_values();
        let service = &stored.application.services["db"];
        assert_eq!(service.command, ["server", "--hz", "1", "<from DB_PASSWORD>", "<from ARGS>"]);
        assert_eq!(service.environment.values().collect::<Vec<_>>(), ["<from DEBUG>", "8001", "<from DB_PASSWORD>"]);
        assert_eq!(stored.missing_external_values(), ["ARGS", "DB_PASSWORD", "DEBUG", "MOTTO"].into());
        assert_eq!(cluster.external_checksums().values().map(String::len).collect::<Vec<_>>(), [4; 3]);
        assert!(cluster.missing_external_values().is_empty());
    }
}
