//! Finds the thresholds, marks and actions that a system's code declares with [`netsplit_runtime::hooks`].
//!
//! A plan has a field for its small thresholds. The system keeps its name, so a
//! finding has the same signature whatever the thresholds of its run.

use std::collections::BTreeMap;
use std::sync::Mutex;

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::hooks::THRESHOLDS;
use netsplit_runtime::catalog::{Catalog, FlawedVariant};
use netsplit_runtime::hooks::{Hook, HookKind};
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{Domain, Parameter};

/// The largest value that a system's name can give to a threshold.
const MAX_THRESHOLD: usize = 1 << 30;

/// The hooks of one system.
#[derive(Default)]
#[non_exhaustive]
pub struct Hooks {
    /// The thresholds, sorted by name.
    pub thresholds: Vec<Threshold>,
    /// The names of the marks.
    pub marks: Vec<&'static str>,
    /// The names of the actions.
    pub actions: Vec<&'static str>,
}

/// A size or an interval that some seeds make small.
#[non_exhaustive]
pub struct Threshold {
    /// The parameter with which a user chooses the value.
    pub parameter: Parameter,
    /// The nemesis with which a seed chooses the small value. Its name has the form `NAME=VALUE`.
    pub nemesis: Nemesis,
    pub(crate) small: usize,
}

impl Hooks {
    /// Returns the hooks of `system`. A buggy variant has those of its correct system.
    pub(crate) fn of(system: &System) -> &'static Hooks {
        /// A registry hands out static references, so the hooks of each system are leaked once.
        static HOOKS: Mutex<BTreeMap<&str, &Hooks>> = Mutex::new(BTreeMap::new());

        let name = system.base_name();
        let mut cache = HOOKS.lock().expect("the mutex is not poisoned");
        cache.entry(name).or_insert_with(|| Box::leak(Box::new(Hooks::collect(name))))
    }

    /// Returns whether the parameter `name` is a threshold.
    pub(crate) fn has_threshold(&self, name: &str) -> bool {
        self.thresholds.iter().any(|threshold| threshold.parameter.name == name)
    }

    fn collect(name: &str) -> Hooks {
        let owner = FlawedVariant::find(name).map_or(name, |variant| variant.correct_system);
        let is_example = Catalog::linked().systems.iter().any(|system| system.name == owner);

        let mut hooks = Hooks::default();
        for hook in Hook::all_of(owner, !is_example) {
            match hook.kind {
                HookKind::Threshold { usual, small } => hooks.thresholds.push(Threshold::new(hook.name, usual, small)),
                HookKind::Action => hooks.actions.push(hook.name),
                _ => hooks.marks.push(hook.name),
            }
        }
        hooks
    }
}

impl Threshold {
    fn new(name: &'static str, usual: usize, small: usize) -> Threshold {
        let parameter = Parameter {
            name,
            about: format!("A threshold. Some default seeds lower it to {small}.").leak(),
            domain: Domain::Number(small.min(1), MAX_THRESHOLD),
            default: usual.to_string().leak(),
        };
        let nemesis = Nemesis { name: format!("{name}={small}").leak(), ..THRESHOLDS };
        Threshold { parameter, nemesis, small }
    }
}
