//! Finds the actions that delete the IDs of a `contains` check, and the ID that each deletion refers to.

use std::collections::{BTreeMap, BTreeSet};

use crate::application::actions::exported_names;
use crate::config_types::{Action, ActionRecord, Application, Check};
use crate::requests::protocol::sql::Dialect;
use crate::requests::protocol::statements::leading_keywords;
use crate::requests::to_plain_text;

const DELETING_REDIS_COMMANDS: [&str; 8] = ["DEL", "UNLINK", "GETDEL", "HDEL", "LREM", "SREM", "ZREM", "XDEL"];

/// The actions that may delete the IDs of one action.
#[derive(Default)]
pub(super) struct Deleters {
    /// For each such action, the names of the values that it can take from the action with the IDs.
    shared_names: BTreeMap<String, BTreeSet<String>>,
    /// Whether the config names the actions. A guessed action may delete something else, such as a comment on an item,
    /// so it only excuses a missing ID.
    pub(super) is_explicit: bool,
}

/// Whether a deletion refers to an ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Aim {
    Certain,
    /// The deletion names no ID, like a request that empties a list.
    Possible,
    /// The deletion names one object by a value that the creation does not show, such as a server's own ID.
    Unknown,
    Other,
}

impl Deleters {
    pub(super) fn new(check: &Check, application: &Application) -> Deleters {
        Deleters::with_guess(check, application, |action, creator| {
            action.all_steps().iter().any(|step| looks_like_deletion(step) && !targets_a_part(step, creator))
        })
    }

    /// Returns every action that could delete an ID, unless the config names the actions.
    pub(super) fn all_writes(check: &Check, application: &Application) -> Deleters {
        Deleters::with_guess(check, application, |action, _| is_write(action))
    }

    /// `guess` takes an action and the action with the IDs.
    fn with_guess(check: &Check, application: &Application, guess: impl Fn(&Action, &Action) -> bool) -> Deleters {
        let Some((creator_name, creator)) =
            check.contains.as_ref().and_then(|name| application.actions.get_key_value(name))
        else {
            return Deleters::default();
        };
        let is_deleter = |(name, action): &(&String, &Action)| match &check.deleted_by {
            Some(names) => names.contains(name),
            None => *name != creator_name && guess(action, creator),
        };
        let shared_names = |action: &Action| {
            let is_imported =
                |name: &&String| !action.values.contains_key(*name) && !application.values.contains_key(*name);
            exported_names(creator).filter(is_imported).cloned().collect()
        };
        Deleters {
            shared_names: application
                .actions
                .iter()
                .filter(is_deleter)
                .map(|(name, action)| (name.clone(), shared_names(action)))
                .collect(),
            is_explicit: check.deleted_by.is_some(),
        }
    }

    pub(super) fn contains(&self, action: &str) -> bool {
        self.shared_names.contains_key(action)
    }

    /// Returns whether `deletion`, an operation of `action`, refers to the object that `creation` created.
    pub(super) fn aim(&self, action: &str, deletion: &ActionRecord, creation: &ActionRecord) -> Aim {
        let is_equal = |name: &String| Some(value_of(deletion, name)? == value_of(creation, name)?);
        let used_names = || deletion.values.keys().chain(deletion.captured.keys());
        let shared_names: Vec<&String> =
            used_names().filter(|name| self.shared_names[action].contains(*name)).collect();
        if !shared_names.is_empty() {
            return if shared_names.into_iter().all(|name| is_equal(name) == Some(true)) {
                Aim::Certain
            } else {
                Aim::Other
            };
        }
        let values: Vec<String> =
            used_names().filter_map(|name| value_of(deletion, name)).chain(deletion.id.clone()).collect();
        if values.iter().any(|value| Some(value) == creation.id.as_ref()) {
            return Aim::Certain;
        }
        if !self.is_explicit {
            return Aim::Other;
        }
        // A value that both actions have, such as `{client}`, selects a group of objects.
        let common_values: Vec<bool> = used_names().filter_map(is_equal).collect();
        let uses_server_id = creation.captured.values().any(|value| values.contains(&to_plain_text(value)));
        match common_values.iter().all(|is_equal| *is_equal) {
            true if values.is_empty() || !common_values.is_empty() || uses_server_id => Aim::Possible,
            true if creation.captured.is_empty() => Aim::Unknown,
            _ => Aim::Other,
        }
    }
}

/// Returns whether a step of the action is anything but a `GET` or `HEAD` request.
pub(super) fn is_write(action: &Action) -> bool {
    action.all_steps().iter().any(|step| step.get.is_none() && step.head.is_none())
}

fn value_of(record: &ActionRecord, name: &String) -> Option<String> {
    record.captured.get(name).or(record.values.get(name)).map(to_plain_text)
}

fn names_deletion(text: &str) -> bool {
    ["delete", "remove", "destroy"].iter().any(|word| text.to_lowercase().contains(word))
}

/// Returns whether the URL of `step` continues after the created object, as in `DELETE /orders/{order}/coupon`.
fn targets_a_part(step: &Action, creator: &Action) -> bool {
    let segments = |step: &Action| -> Vec<String> {
        let request = step.request();
        let paths = request.urls().filter_map(|(_, url)| url.split('?').next());
        paths.flat_map(|path| path.split_terminator('/')).map(str::to_owned).collect()
    };
    let names_object = |segment: &String| exported_names(creator).any(|name| segment.contains(&format!("{{{name}}}")));
    let path = segments(step);
    let Some(position) = path.iter().rposition(names_object) else { return false };
    let creator_path: Vec<String> = creator.all_steps().iter().flat_map(segments).collect();
    path.get(position + 1).is_some_and(|next| !names_deletion(next) && next != "cancel" && !creator_path.contains(next))
}

pub(crate) fn looks_like_deletion(step: &Action) -> bool {
    step.delete.is_some()
        || step.post.as_deref().is_some_and(names_deletion)
        || step.form.as_ref().and_then(|form| form.get("_method")?.as_str()).is_some_and(names_deletion)
        || step.json.as_ref().and_then(|json| json["query"].as_str()).is_some_and(names_deletion)
        || step
            .sql
            .as_ref()
            .is_some_and(|sql| leading_keywords(sql, Dialect::Postgres).iter().any(|keyword| keyword == "DELETE"))
        || step
            .redis
            .as_ref()
            .is_some_and(|command| DELETING_REDIS_COMMANDS.contains(&&*command.words()[0].to_uppercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_deletion_of_a_part_does_not_excuse_the_object() {
        let check: Check = toml::from_str("contains = 'buy'").unwrap();
        for (request, expected) in [
            ("delete = '/orders/{order}/'", true),
            ("delete = '/orders?id={order}&next=/home'", true),
            ("post = '/orders/{order}/delete'", true),
            ("post = '/orders/{order}', form._method = 'DELETE'", true),
            ("post = '/orders/{order}', form._method = 'patch'", false),
            ("delete = '/orders/{order}/coupon'", false),
            ("post = '/orders/{order}/notes/{note}/delete'", false),
        ] {
            let actions = format!("buy = {{ post = '/orders', capture.order = '/id' }}\nother = {{ {request} }}");
            let application = Application { actions: toml::from_str(&actions).unwrap(), ..Application::default() };
            assert_eq!(Deleters::new(&check, &application).contains("other"), expected, "{request}");
        }
    }
}
