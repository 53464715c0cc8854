//! The config of a link shortener: the request for each operation on a link.

use serde::{Deserialize, Serialize};

use super::actions::Action;
use crate::config_types::request_config::Matchers;

/// The `[links]` table. Each request has the keys of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Links {
    /// Creates a link to `{url}`. The other requests can use the values that it captures, such as `code`.
    pub create: Action,
    /// Visits the link `{code}`.
    pub resolve: Action,
    /// Creates a link to `{url}` under the alias `{code}`, unless the alias is taken.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<Action>,
    /// Changes the target of a link to `{url}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update: Option<Action>,
    /// Deletes a link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delete: Option<Action>,
    /// The responses to `resolve` that mean that the link does not exist, in addition to 404 and 410.
    #[serde(default, skip_serializing_if = "Matchers::is_empty")]
    pub none: Matchers,
}

impl Links {
    /// Returns the requests, each with its key.
    pub fn requests(&self) -> impl Iterator<Item = (&'static str, &Action)> {
        let requests = [
            ("create", Some(&self.create)),
            ("resolve", Some(&self.resolve)),
            ("claim", self.claim.as_ref()),
            ("update", self.update.as_ref()),
            ("delete", self.delete.as_ref()),
        ];
        requests.into_iter().filter_map(|(key, request)| Some((key, request?)))
    }
}
