//! What a person wants to know while a run goes on, and not only from its log.

use std::sync::OnceLock;

static LISTENER: OnceLock<fn(&str)> = OnceLock::new();

/// Says it to whoever listens. Nobody does in tests.
pub(crate) fn emit(text: &str) {
    if let Some(listener) = LISTENER.get() {
        listener(text);
    }
}

/// Hears all notices of this process from now on. The first listener stays.
pub fn set_listener(listener: fn(&str)) {
    let _ignored = LISTENER.set(listener);
}
