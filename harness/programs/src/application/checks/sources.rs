//! Resolves the queries of a check, and determines which placeholders they can use.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use serde_json::Value as Json;

use super::query::{KEY_PLACEHOLDER, QueryKeys, Source, key_values};
use super::session::Session;
use super::{EvaluationError, keys};
use crate::application::actions::{BUILT_IN_VALUES, exported_names, shared_value_names};
use crate::config_types::{Application, Check, Condition, Keys};
use crate::requests::pages::{self, Page};
use crate::requests::template::{self, Scope, Template, TemplateParser, Unfilled};
use crate::requests::{KeyError, ServiceDirectory};
use crate::suggestions::did_you_mean;

/// The queries of a check.
pub(super) struct Sources {
    pub(super) own: Source,
    pub(super) other: Option<Rc<Source>>,
    pub(super) keys: KeySource,
    /// The text of `equals`, if it has a placeholder.
    expected: Option<Template>,
    /// Whether a query uses a value that only `[client_setup]` provides.
    pub(super) needs_client_login: bool,
    /// The description of a placeholder that is sent as it was typed. A config file must have none, but a stored plan
    /// still runs.
    pub(super) placeholder_mistake: Option<String>,
}

pub(super) enum KeySource {
    /// The check has no `for_each`.
    None,
    Fixed(Vec<Json>),
    Query(Box<Source>),
}

impl Sources {
    /// Resolves all queries of `check`. Returns an error if the config has a mistake.
    pub(super) fn new(check: &Check, directory: &Arc<ServiceDirectory>) -> Result<Sources, KeyError> {
        let application = &directory.cluster.application;
        let defined = defined_names(application);
        let new_parser = |has_key: bool| {
            let paging_names = pages::PLACEHOLDERS.into_iter().filter(|name| !defined.contains(*name));
            let mut available = shared_value_names(application);
            available.extend(paging_names.chain(has_key.then_some(KEY_PLACEHOLDER)).map(str::to_owned));
            TemplateParser::new(Scope::Check { available, defined: defined.clone() })
        };
        let mut parser = new_parser(check.for_each.is_some());
        let mut key_parser = new_parser(false);
        let within =
            |key: &'static str| move |error: KeyError| KeyError::new(key, format!("in `{key}`: {}", error.reason));
        let own_keys = QueryKeys {
            request: check.own_request(),
            run: check.run.as_ref(),
            value: check.value.as_deref(),
            next_page: check.next_page.as_deref(),
            skipped: [&check.refused, &check.unknown],
            status: check.status,
            needs_all_pages: match check.condition() {
                Condition::Equals(expected) => expected.as_array().is_some_and(Vec::is_empty),
                condition => condition != Condition::SomeRows,
            },
            needs_only_status: check.condition() == Condition::Succeeds,
        };
        let own = Source::new(&own_keys, directory, &mut parser)?;
        let other = check.same_as.as_deref().map(|query| Source::new(&query.into(), directory, &mut parser));
        let other = other.transpose().map_err(within("same_as"))?.map(Rc::new);
        let expected = check.equals.as_ref().and_then(Json::as_str).map(|text| parser.parse("equals", text));
        let keys = match &check.for_each {
            None => Ok(KeySource::None),
            Some(Keys::Range(text)) => keys::expand_range(text).map(KeySource::Fixed),
            Some(Keys::List(keys)) if keys.is_empty() => Err("`for_each` is empty; list at least one key".to_owned()),
            Some(Keys::List(keys)) => keys::validate(keys.clone()).map(KeySource::Fixed),
            Some(Keys::Query(query)) => Ok(KeySource::Query(Box::new(
                Source::new(&query.as_ref().into(), directory, &mut key_parser).map_err(within("for_each"))?,
            ))),
        };
        let placeholder_mistake =
            parser.unfilled.iter().chain(&key_parser.unfilled).find_map(|text| describe_mistake(text, &defined));
        if check.for_each.is_some() && !own.uses_key {
            let reason =
                placeholder_mistake.unwrap_or_else(|| "`for_each` has no effect; put `{key}` in the query".into());
            return Err(KeyError::new("for_each", reason));
        }
        let [setup_names, client_names] = [&application.setup, &application.client_setup]
            .map(|setup| setup.iter().flat_map(|setup| exported_names(setup)).collect::<Vec<_>>());
        let mut used_names =
            parser.placeholders.iter().chain(&key_parser.placeholders).map(|(_, placeholder)| &placeholder.key);
        Ok(Sources {
            own,
            other,
            keys: keys.map_err(|reason| KeyError::new("for_each", reason))?,
            expected: expected.filter(|template| template.placeholders().next().is_some()),
            needs_client_login: used_names.any(|name| client_names.contains(&name) && !setup_names.contains(&name)),
            placeholder_mistake,
        })
    }

    /// Returns the value of `equals` if it has a placeholder.
    pub(super) async fn expected_value(
        &self,
        session: &mut Session<'_>,
        key: Option<&Json>,
    ) -> Result<Option<Json>, EvaluationError> {
        let Some(template) = &self.expected else { return Ok(None) };
        let values = session.credentials(&Page::default(), &key_values(key)).await?.values;
        template.render_typed(&values).map(Some).map_err(EvaluationError::undecided)
    }
}

/// Returns every name that is a placeholder somewhere in the config.
fn defined_names(application: &Application) -> BTreeSet<String> {
    let names =
        application.all_actions().flat_map(|(_, action)| exported_names(action)).chain(application.values.keys());
    names.map(String::as_str).chain(BUILT_IN_VALUES).chain([KEY_PLACEHOLDER]).map(str::to_owned).collect()
}

/// Describes text in braces, unless it is plausible as a GraphQL selection, a Redis hash tag or a PostgreSQL array.
fn describe_mistake(
    Unfilled { config_key, placeholder, preceding_char }: &Unfilled,
    defined: &BTreeSet<String>,
) -> Option<String> {
    let name = &placeholder.key;
    let escape_advice = format!("write `{{{{{name}}}}}` for literal braces");
    if defined.contains(name) || placeholder.source != template::Source::Named {
        return Some(format!(
            "`{{{name}}}` has no value in this check; list the values in `for_each` and use `{{key}}`, or {escape_advice}"
        ));
    }
    let suggestion = did_you_mean(name, defined.iter().map(String::as_str));
    let may_be_literal = match *config_key {
        "json" | "body" | "redis" | "equals" | "password" => {
            suggestion.is_empty() || preceding_char.is_some_and(|last| last.is_alphanumeric() || last == ')')
        }
        "sql" => suggestion.is_empty() && preceding_char.is_some_and(|last| ">@&|,(".contains(last)),
        _ => false,
    };
    (!may_be_literal).then(|| {
        format!(
            "unknown placeholder `{{{name}}}`{suggestion}; define it in `[values]` or `[setup]`, or {escape_advice}"
        )
    })
}
