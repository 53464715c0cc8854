//! Validates the actions of a config, and determines where each placeholder gets its value.
//!
//! A name refers to the first of these that defines it:
//!
//! 1. A built-in value, a value of a link, the action's own `values`, or a capture in one of its earlier steps.
//! 2. A value or a capture of `[client_setup]`.
//! 3. The top-level `[values]` table.
//! 4. A value or a capture of `[setup]` or another action.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netsplit_workloads::Op;
use serde_json::Value as Json;

use super::login::{find_login_pages, role_of, setups};
use super::random_values::NamedValue;
use super::step::Step;
use crate::config_types::{
    Action, Application, CLIENT_SETUP, PlannedAction, ProgramCluster, SETUP, ValidationError, new_error,
};
use crate::requests::template::{Placeholder, Source, Template, TemplateParser, is_valid_name};
use crate::requests::{IntegerRange, KeyError, LoginPages, ServiceDirectory, Values};
use crate::suggestions::did_you_mean;

/// The placeholders that need no definition. `index` exists only in `[setup]`.
pub(crate) const BUILT_IN_VALUES: [&str; 4] = ["unique", "uuid", "client", "index"];

const MAX_ACTIONS: usize = 200;
const MAX_STEPS: usize = 50;
const MAX_NAME_BYTES: usize = 64;
const MAX_WEIGHT: u32 = 1_000_000;
const MAX_REPEAT: u32 = 1000;

/// The setup tables and the actions of a config, keyed by the name of their operations.
pub(super) struct Definitions {
    pub(super) actions: BTreeMap<String, Definition>,
    /// The requests of `[links]`, by their keys.
    pub(super) links: BTreeMap<&'static str, Definition>,
    pub(super) login_pages: LoginPages,
}

/// A validated action or setup table.
#[derive(Default)]
pub(super) struct Definition {
    pub(super) name: String,
    /// The relative frequency in the main phase, which is 0 for a setup table.
    pub(super) weight: u32,
    pub(super) steps: Vec<Step>,
    pub(super) id: Option<Template>,
    /// Whether a step appears to delete something.
    pub(super) is_deletion: bool,
    pub(super) built_in_values: BTreeSet<&'static str>,
    /// The names of the link's values that a request of `[links]` uses.
    pub(super) given_values: BTreeSet<String>,
    /// The ranges and choices that have no name.
    pub(super) generators: Vec<Placeholder>,
    /// The action's own `values`, and the top-level values that it uses.
    pub(super) named_values: BTreeMap<String, NamedValue>,
    /// The names whose values come from `[setup]` or from other actions.
    pub(super) imports: BTreeSet<String>,
    /// The names whose values other actions can use.
    pub(super) exports: BTreeSet<String>,
}

impl Definitions {
    /// Parses the actions for a run with the given nodes.
    pub(super) fn parse(cluster: &ProgramCluster, nodes: &[String]) -> Result<Definitions, ValidationError> {
        let (application, mut actions) = (&cluster.application, BTreeMap::new());
        check_top_level(cluster)?;
        let mut links = BTreeMap::new();
        if application.all_actions().next().is_some() || application.links.is_some() {
            let directory = ServiceDirectory::new(cluster, nodes);
            for (name, action) in application.all_actions() {
                let path =
                    if [SETUP, CLIENT_SETUP].contains(&name) { name.to_owned() } else { format!("actions.{name}") };
                actions.insert(name.to_owned(), Definition::parse(&path, action, BTreeSet::new(), &directory)?);
            }
            if let Some(table) = &application.links {
                links = super::links::parse_requests(table, &directory)?;
            }
        }
        let definitions = Definitions { actions, links, login_pages: find_login_pages(application) };
        definitions.check_imports()?;
        Ok(definitions)
    }

    /// Returns the definition and the planned values of the action that `op` performs.
    pub(super) fn find(&self, op: &Op) -> Option<(&Definition, PlannedAction)> {
        self.actions.get(&op.f).zip(PlannedAction::from_op(op))
    }

    /// Rejects an action that can never run, because no action that can run provides a value that it needs.
    fn check_imports(&self) -> Result<(), ValidationError> {
        let is_used = |(name, action): &(&String, &Definition)| action.weight > 0 || *name == SETUP;
        let mut waiting: Vec<(&String, &Definition)> = self.actions.iter().filter(is_used).collect();
        let mut available = BTreeSet::new();
        while let Some(index) = waiting.iter().position(|(_, action)| action.imports.is_subset(&available)) {
            available.extend(waiting.remove(index).1.exports.iter().cloned());
        }
        let missing =
            waiting.iter().find_map(|(name, action)| Some((name, action.imports.difference(&available).next()?)));
        missing.map_or(Ok(()), |(name, value)| {
            let reason = format!(
                "the action `{name}` can never run, because no action that can run before it provides `{{{value}}}`; \
                 capture `{value}` in `[setup]` or in another action"
            );
            Err(new_error(&format!("actions.{name}"), reason))
        })
    }
}

impl Definition {
    /// Parses the action at `path` of the config file. The caller provides the values with the `given_names`.
    pub(super) fn parse(
        path: &str,
        action: &Action,
        given_names: BTreeSet<String>,
        directory: &Arc<ServiceDirectory>,
    ) -> Result<Definition, ValidationError> {
        let name = path.strip_prefix("actions.").unwrap_or(path);
        let application = &directory.cluster.application;
        Builder { application, name, action, given_names, definition: Definition::default() }.build(path, directory)
    }

    /// Returns the placeholders that name the accessed object, such as the placeholders in the path of a URL.
    pub(super) fn object_placeholders(&self) -> impl Iterator<Item = &Placeholder> {
        self.steps.iter().filter_map(|step| step.task.request()?.object_name()).flat_map(Template::placeholders)
    }

    /// Returns the nodes of the first step that goes to a service.
    pub(super) fn nodes(&self) -> Option<&[Arc<str>]> {
        self.steps.iter().map(|step| step.task.nodes()).find(|nodes| !nodes.is_empty())
    }
}

fn check_top_level(cluster: &ProgramCluster) -> Result<(), ValidationError> {
    let Application { actions, values, setup, client_setup, .. } = &cluster.application;
    let dependent_keys =
        [(SETUP, setup.is_some()), (CLIENT_SETUP, client_setup.is_some()), ("values", !values.is_empty())];
    let has_requests = cluster.application.has_user_requests() || cluster.request_tables().next().is_some();
    if !has_requests && !cluster.application.has_checks() {
        return dependent_keys.iter().find(|(_, is_set)| *is_set).map_or(Ok(()), |(key, _)| {
            Err(new_error(key, format!("`[{key}]` has no effect without actions; add an `[actions.NAME]` table")))
        });
    }
    if actions.len() > MAX_ACTIONS {
        return Err(new_error("actions", format!("there are {} actions; the limit is {MAX_ACTIONS}", actions.len())));
    }
    for name in actions.keys() {
        let reason = if [SETUP, CLIENT_SETUP].contains(&name.as_str()) {
            format!("the name `{name}` is reserved; write `[{name}]`, or rename the action")
        } else if !is_valid_name(&name.replace(' ', "_")) || name.len() > MAX_NAME_BYTES {
            format!("invalid action name `{name}`; use up to {MAX_NAME_BYTES} letters, digits, spaces, `-` and `_`")
        } else {
            continue;
        };
        return Err(new_error(&format!("actions.{name}"), reason));
    }
    if !actions.is_empty() && actions.values().all(|action| action.weight == Some(0)) {
        return Err(new_error("actions", "every action has `weight = 0`; give one action a positive weight"));
    }
    values.iter().try_for_each(|(name, value)| parse_named_value("values", name, value).map(drop))
}

/// Returns a function that locates an error in the table at `path`.
fn locate(path: &str) -> impl Fn(KeyError) -> ValidationError {
    move |KeyError { key, reason }| {
        new_error(&if key.is_empty() { path.to_owned() } else { format!("{path}.{key}") }, reason)
    }
}

fn check_value_name(path: &str, name: &str) -> Result<(), ValidationError> {
    let reason = if BUILT_IN_VALUES.contains(&name) {
        format!("`{{{name}}}` is a built-in value; choose another name")
    } else if !is_valid_name(name) || name.len() > MAX_NAME_BYTES {
        format!("invalid value name `{name}`; use up to {MAX_NAME_BYTES} letters, digits, `-` and `_`")
    } else {
        return Ok(());
    };
    Err(new_error(&format!("{path}.{name}"), reason))
}

/// Parses an entry of the `values` table at `path`.
fn parse_named_value(path: &str, name: &str, value: &Json) -> Result<NamedValue, ValidationError> {
    check_value_name(path, name)?;
    let error = |reason| new_error(&format!("{path}.{name}"), reason);
    let named_value =
        NamedValue::parse(value).ok_or_else(|| error(format!("`{name}` is an empty list; add a choice")))?;
    for placeholder in named_value.placeholders() {
        check_range(placeholder).map_err(error)?;
        if placeholder.source == Source::Named && !BUILT_IN_VALUES.contains(&placeholder.key.as_str()) {
            let key = &placeholder.key;
            return Err(error(format!("a value cannot refer to `{{{key}}}`; use `{{{key}}}` in the request instead")));
        }
    }
    Ok(named_value)
}

fn check_range(placeholder: &Placeholder) -> Result<(), String> {
    match placeholder.source {
        Source::Range(IntegerRange { low, high, .. }) if low > high => {
            Err(format!("`{{{low}..{high}}}` is empty; write `{{{high}..{low}}}`"))
        }
        _ => Ok(()),
    }
}

/// Returns the names of an action's own values and captures.
pub(crate) fn exported_names(action: &Action) -> impl Iterator<Item = &String> {
    action.values.keys().chain(action.all_steps().iter().flat_map(|step| step.capture.keys()))
}

/// Returns the entries of `[values]` that are not random.
pub(super) fn constant_values(application: &Application) -> Values {
    let constants = application.values.iter().filter_map(|(name, value)| {
        let constant = match value {
            Json::Array(_) => return None,
            Json::String(text) => TemplateParser::default().parse("values", text).render_typed(&Values::new()).ok()?,
            other => other.clone(),
        };
        Some((name.clone(), constant))
    });
    constants.collect()
}

/// Returns the names of the values that checks and request tables can use.
pub(crate) fn shared_value_names(application: &Application) -> BTreeSet<String> {
    setups(application).flat_map(exported_names).cloned().chain(constant_values(application).into_keys()).collect()
}

/// Builds the definition of one action.
struct Builder<'c> {
    application: &'c Application,
    name: &'c str,
    action: &'c Action,
    given_names: BTreeSet<String>,
    definition: Definition,
}

impl Builder<'_> {
    fn build(mut self, path: &str, directory: &Arc<ServiceDirectory>) -> Result<Definition, ValidationError> {
        let action = self.action;
        self.check_keys().map_err(locate(path))?;
        for (name, value) in &action.values {
            self.add_named_value(name, parse_named_value(&format!("{path}.values"), name, value)?)
                .map_err(|reason| new_error(&format!("{path}.values.{name}"), reason))?;
        }
        let mut parser = TemplateParser::default();
        for (index, step) in action.all_steps().iter().enumerate() {
            let path = if action.steps.is_empty() { path.to_owned() } else { format!("{path}.steps.{index}") };
            if !action.steps.is_empty() {
                reject_action_keys(step).map_err(locate(&path))?;
            }
            let role = role_of(action.all_steps(), index, self.is_setup(), self.application);
            let parsed_step = Step::parse(step, action, role, directory, &mut parser).map_err(locate(&path))?;
            self.resolve_placeholders(&mut parser).map_err(locate(&path))?;
            step.capture.keys().try_for_each(|name| check_value_name(&format!("{path}.capture"), name))?;
            self.definition.steps.push(parsed_step);
        }
        let id = action.id.as_ref().map(|id| parser.parse("id", id));
        if parser.placeholders.iter().any(|(_, placeholder)| placeholder.source != Source::Named) {
            let reason =
                "a range or a choice in `id` is never sent; name it in `values`, and use the name in both places";
            return Err(new_error(&format!("{path}.id"), reason));
        }
        self.resolve_placeholders(&mut parser).map_err(locate(path))?;
        let weight = if self.is_setup() { 0 } else { action.weight.unwrap_or(1) };
        let is_deletion = action.all_steps().iter().any(crate::application::checks::looks_like_deletion);
        Ok(Definition {
            name: self.name.to_owned(),
            weight,
            id,
            is_deletion,
            exports: exported_names(action).cloned().collect(),
            ..self.definition
        })
    }

    fn is_setup(&self) -> bool {
        [SETUP, CLIENT_SETUP].contains(&self.name)
    }

    /// Checks the keys that apply to the action as a whole.
    fn check_keys(&self) -> Result<(), KeyError> {
        let action = self.action;
        let shared_keys = Action {
            service: action.service.clone(),
            headers: action.headers.clone(),
            retries: action.retries,
            timeout: action.timeout,
            ..Action::default()
        };
        let step_keys = Action {
            steps: Vec::new(),
            values: BTreeMap::new(),
            weight: None,
            repeat: None,
            id: None,
            ..action.clone()
        };
        let (key, reason) = if self.is_setup() && action.weight.is_some() {
            ("weight", "a setup has no weight; remove `weight`".to_owned())
        } else if action.weight > Some(MAX_WEIGHT) {
            ("weight", format!("`weight` must be from 0 to {MAX_WEIGHT}"))
        } else if self.name != SETUP && action.repeat.is_some() {
            ("repeat", "`repeat` applies only to `[setup]`; remove it".to_owned())
        } else if !(1..=MAX_REPEAT).contains(&action.repeat.unwrap_or(1)) {
            ("repeat", format!("`repeat` must be from 1 to {MAX_REPEAT}"))
        } else if action.steps.len() > MAX_STEPS {
            ("steps", format!("an action can have at most {MAX_STEPS} steps"))
        } else if !action.steps.is_empty() && step_keys != shared_keys {
            let shared_names = "`service`, `headers`, `values`, `retries` and `timeout`";
            ("steps", format!("steps share only {shared_names}; move the other request keys into a step"))
        } else {
            return Ok(());
        };
        Err(KeyError::new(key, reason))
    }

    /// Determines the origin of each placeholder that `parser` has seen since the last call.
    fn resolve_placeholders(&mut self, parser: &mut TemplateParser) -> Result<(), KeyError> {
        for (config_key, placeholder) in std::mem::take(&mut parser.placeholders) {
            check_range(&placeholder).map_err(|reason| KeyError::new(config_key, reason))?;
            if placeholder.source == Source::Named {
                self.resolve_name(&placeholder.key).map_err(|reason| KeyError::new(config_key, reason))?;
            } else {
                self.definition.generators.push(placeholder);
            }
        }
        Ok(())
    }

    fn add_named_value(&mut self, name: &str, value: NamedValue) -> Result<(), String> {
        for placeholder in value.placeholders().filter(|placeholder| placeholder.source == Source::Named) {
            self.resolve_name(&placeholder.key)?;
        }
        self.definition.named_values.insert(name.to_owned(), value);
        Ok(())
    }

    fn resolve_name(&mut self, name: &str) -> Result<(), String> {
        if let Some(built_in_name) = BUILT_IN_VALUES.into_iter().find(|built_in_name| *built_in_name == name) {
            if name == "index" && self.name != SETUP {
                return Err("`{index}` exists only in `[setup]`; use `{unique}` or a range such as `{1..10}`".into());
            }
            self.definition.built_in_values.insert(built_in_name);
            return Ok(());
        }
        if self.given_names.contains(name) {
            self.definition.given_values.insert(name.to_owned());
            return Ok(());
        }
        let provides_name = |action: &Action| exported_names(action).any(|exported_name| exported_name == name);
        if self.definition.named_values.contains_key(name)
            || self.definition.steps.iter().any(|step| step.captures.contains_key(name))
            || !self.is_setup() && self.application.client_setup.as_deref().is_some_and(provides_name)
        {
            return Ok(());
        }
        if let Some(value) = self.application.values.get(name).and_then(NamedValue::parse) {
            return self.add_named_value(name, value);
        }
        let providers: Vec<&str> =
            self.application.all_actions().filter(|(_, action)| provides_name(action)).map(|(name, _)| name).collect();
        let is_earlier = |provider: &&str| *provider != self.name && (!self.is_setup() || *provider == SETUP);
        if providers.iter().any(is_earlier) {
            self.definition.imports.insert(name.to_owned());
            return Ok(());
        }
        if let Some(provider) = providers.first() {
            return Err(format!("`{{{name}}}` is used before `{provider}` provides it; capture it in an earlier step"));
        }
        let other_names = self.application.all_actions().flat_map(|(_, action)| exported_names(action));
        let other_names = other_names.chain(self.application.values.keys()).chain(&self.given_names);
        let known_names = other_names.map(String::as_str).chain(BUILT_IN_VALUES);
        Err(format!(
            "unknown placeholder `{{{name}}}`{}; define it in `values` or `capture`, or write `{{{{{name}}}}}` for \
             literal braces",
            did_you_mean(name, known_names)
        ))
    }
}

/// Rejects the keys of an action that a step cannot have.
fn reject_action_keys(step: &Action) -> Result<(), KeyError> {
    let keys = [
        ("steps", !step.steps.is_empty()),
        ("weight", step.weight.is_some()),
        ("repeat", step.repeat.is_some()),
        ("values", !step.values.is_empty()),
        ("id", step.id.is_some()),
    ];
    keys.into_iter().find(|(_, is_set)| *is_set).map_or(Ok(()), |(key, _)| {
        Err(KeyError::new(key, format!("`{key}` applies to the whole action; move it out of the step")))
    })
}
