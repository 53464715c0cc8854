//! Redis commands for integer strings, which the shortener uses for redirect counts.

use bytes::Bytes;

use crate::redis::keyspace::{Keyspace, Text, Value};
use crate::redis::reply::{CommandError, CommandResult, Reply, require_integer};

pub(super) fn incrby(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    increment(keyspace, &args[0], require_integer(&args[1])?)
}

pub(super) fn decrby(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let delta = require_integer(&args[1])?;
    increment(keyspace, &args[0], delta.checked_neg().ok_or(CommandError::new("ERR decrement would overflow"))?)
}

/// Adds `delta` to the integer at `key`. This avoids `edit`, because a failed increment of a missing key must not
/// create an empty string.
pub(super) fn increment(keyspace: &mut Keyspace, key: &Bytes, delta: i64) -> CommandResult {
    let old_value = match keyspace.read::<Text>(key)? {
        Some(text) => require_integer(text)?,
        None => 0,
    };
    let new_value = old_value.checked_add(delta).ok_or(CommandError::OVERFLOW)?;
    keyspace.put_keeping_deadline(key, Value::Text(new_value.to_string().into()));
    Ok(Reply::Integer(new_value))
}
