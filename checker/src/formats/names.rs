//! Normalizes the names of operations and of transaction steps, so that all later code compares one spelling.

use std::borrow::Cow;

use super::owned::Event;
use crate::Value;
use crate::history::lint::MICRO_OP_NAMES;
use crate::judge::inference::{is_cas, is_known_operation};

/// Returns `name` in lowercase, without padding or the colon of a keyword. All names of compare-and-set become `cas`.
/// Other aliases are kept, because their meaning depends on the model.
fn normalize(name: &str) -> Cow<'_, str> {
    let name = name.trim().trim_start_matches(':');
    let has_uppercase = name.bytes().any(|byte| byte.is_ascii_uppercase());
    let name = if has_uppercase { Cow::Owned(name.to_ascii_lowercase()) } else { Cow::Borrowed(name) };
    if is_cas(&name) { Cow::Borrowed("cas") } else { name }
}

/// Returns the normalized form of an operation's name, or `None` if the name already has that form.
pub(super) fn respell(name: &str) -> Option<Cow<'_, str>> {
    Some(normalize(name)).filter(|normalized| normalized != name)
}

/// Normalizes the name of a client's operation, and the names of its steps if it is a transaction. A name that no
/// model knows is kept, because a custom checker may expect that spelling.
pub(super) fn normalize_event(event: &mut Event) {
    if !event.is_client() {
        return;
    }
    if let Some(name) = respell(&event.f).filter(|name| is_known_operation(name)) {
        event.f = name.into();
    }

    let Some(steps) = event.value.as_list().filter(|_| matches!(&*event.f, "txn" | "send" | "poll")) else { return };
    if steps.iter().any(|step| respell_step(step).is_some()) {
        event.value = Value::list(steps.iter().map(|step| respell_step(step).unwrap_or_else(|| step.clone())));
    }
}

fn respell_step(step: &Value) -> Option<Value> {
    let (name, arguments) = step.as_list()?.split_first()?;
    let name = respell(name.as_text()?).filter(|name| MICRO_OP_NAMES.contains(&&**name))?;
    Some(Value::list([Value::text(name)].into_iter().chain(arguments.iter().cloned())))
}
