//! Delivers notices that the user should see while a run is in progress, and not only in the log.

use std::sync::OnceLock;

static LISTENER: OnceLock<fn(&str)> = OnceLock::new();

/// Sends `text` to the listener, if one is registered. Tests register no listener.
pub fn emit(text: &str) {
    if let Some(listener) = LISTENER.get() {
        listener(text);
    }
}

/// Registers the listener for all later notices in this process. Only the first call has an effect.
pub fn set_listener(listener: fn(&str)) {
    let _ignored = LISTENER.set(listener);
}
