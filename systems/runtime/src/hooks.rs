//! One-line declarations with which a node's code helps the tests to reach all of it.
//!
//! | Macro | Declares |
//! |---|---|
//! | [`threshold!`](crate::threshold) | A size or an interval that some seeds make small, like a knob of FoundationDB |
//! | [`sometimes!`](crate::sometimes) | A rare path that a batch of runs should reach |
//! | [`action!`](crate::action) | Something that a schedule can tell a node to do |
//! | [`hooks_of!`](crate::hooks_of) | The systems to which the hooks of a module belong |
//!
//! The hooks are registered at link time, because code that never runs could not announce itself.

use std::future::pending;

pub use inventory::submit;

use crate::node::Node;
use crate::node::process::Process;
use crate::system::parameters::Value;

/// A declaration in a node's code.
#[derive(Debug)]
#[non_exhaustive]
pub struct Hook {
    module: &'static str,
    /// The name that the code gives to the hook.
    pub name: &'static str,
    /// What the hook declares.
    pub kind: HookKind,
}

/// What a [`Hook`] declares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum HookKind {
    /// See [`threshold!`](crate::threshold).
    Threshold {
        /// The value in production.
        usual: usize,
        /// The value with which a short run crosses the threshold.
        small: usize,
    },
    /// See [`sometimes!`](crate::sometimes).
    Mark,
    /// See [`action!`](crate::action).
    Action,
    /// The hooks of the module belong to the named system.
    Owner,
}

inventory::collect!(Hook);

impl Hook {
    /// Creates a hook. Panics unless a threshold or an action has a name that is valid on a command line.
    pub const fn new(module: &'static str, name: &'static str, kind: HookKind) -> Hook {
        let mut rest = name.as_bytes();
        while let [b'a'..=b'z' | b'0'..=b'9' | b'-', tail @ ..] = rest {
            rest = tail;
        }
        let is_word = rest.is_empty() && !name.is_empty();
        assert!(is_word || matches!(kind, HookKind::Mark | HookKind::Owner), "use a-z, 0-9 and hyphens in this name");
        Hook { module, name, kind }
    }

    /// Returns the hooks of `system`, sorted by name. A hook without an owner belongs to every system of the user.
    pub fn all_of(system: &str, is_users_system: bool) -> Vec<&'static Hook> {
        let (owners, mut hooks): (Vec<&Hook>, Vec<&Hook>) =
            inventory::iter::<Hook>.into_iter().partition(|hook| hook.kind == HookKind::Owner);

        hooks.retain(|hook| {
            let mut own_owners = owners.iter().filter(|owner| hook.is_in(owner.module)).peekable();
            if own_owners.peek().is_none() { is_users_system } else { own_owners.any(|owner| owner.name == system) }
        });
        // The order of registration depends on the linker.
        hooks.sort_by_key(|hook| (hook.name, hook.module));
        hooks.dedup_by_key(|hook| (hook.name, hook.kind));
        hooks
    }

    fn is_in(&self, module: &str) -> bool {
        self.module.strip_prefix(module).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
    }
}

/// Returns the value of the threshold `name` in this run, unless it has its usual value.
pub fn chosen_value(node: &Node, name: &str) -> Option<usize> {
    match node.parameters.0.iter().find(|(parameter, _)| *parameter == name)? {
        (_, Value::Count(value)) => Some(*value),
        _ => None,
    }
}

/// Records that the current node has reached the mark `name`.
pub fn reach(name: &'static str) {
    if let Some(node) = Process::current().as_ref().and_then(|process| process.node.as_ref()) {
        node.board.report_mark(name);
    }
}

/// Waits until the schedule injects the action `name` on the current node.
pub async fn wait_for_action(name: &'static str) {
    let Some(signal) = Process::current().map(|process| process.action_signal(name)) else {
        return pending().await;
    };
    signal.notified().await;
}

#[doc(hidden)]
#[macro_export]
macro_rules! register_hook {
    ($name:literal, $($kind:tt)+) => {
        $crate::hooks::submit! { $crate::hooks::Hook::new(module_path!(), $name, $crate::hooks::HookKind::$($kind)+) }
    };
}

/// Declares a size or an interval, and returns its value for `node` as a `usize`.
///
/// Some default seeds choose the small value, so that a short run crosses the threshold. A threshold is also a parameter
/// of its system, as in `my-design:batch=3`.
///
/// ```
/// # fn start(node: netsplit_runtime::node::Node) {
/// let batch_size = netsplit_runtime::threshold!(&node, "batch", usual = 1000, small = 2);
/// # }
/// ```
#[macro_export]
macro_rules! threshold {
    ($node:expr, $name:literal, usual = $usual:expr, small = $small:expr) => {{
        $crate::register_hook!($name, Threshold { usual: $usual, small: $small });
        $crate::hooks::chosen_value($node, $name).unwrap_or($usual)
    }};
}

/// Marks a rare path. A range of seeds or a campaign names the marks that no run reached.
///
/// With a condition, the mark is reached only when the condition is true.
///
/// ```
/// # let attempt = 1;
/// netsplit_runtime::sometimes!("a follower installs a snapshot");
/// netsplit_runtime::sometimes!(attempt > 1, "a write is retried");
/// ```
#[macro_export]
macro_rules! sometimes {
    ($name:literal) => {{
        $crate::register_hook!($name, Mark);
        $crate::hooks::reach($name);
    }};
    ($condition:expr, $name:literal) => {
        if $condition {
            $crate::sometimes!($name);
        }
    };
}

/// Declares an action, and returns a future that completes when a schedule injects the action on the current node.
///
/// The default seeds inject actions too, so the system's guarantees must hold at whatever time an action runs.
///
/// ```
/// # async fn evict(cache: &mut Vec<String>) {
/// loop {
///     netsplit_runtime::action!("evict").await;
///     cache.clear();
/// }
/// # }
/// ```
#[macro_export]
macro_rules! action {
    ($name:literal) => {{
        $crate::register_hook!($name, Action);
        $crate::hooks::wait_for_action($name)
    }};
}

/// Assigns the hooks of the current module and its submodules to the named systems. Without this, they belong to every
/// system that is not built in.
#[macro_export]
macro_rules! hooks_of {
    ($($system:literal),+) => {
        $($crate::register_hook!($system, Owner);)+
    };
}
