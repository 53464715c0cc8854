//! Redis commands that work on keys of any type.

use bytes::Bytes;

use crate::redis::glob;
use crate::redis::keyspace::{Keyspace, Value};
use crate::redis::reply::{CommandError, CommandResult, Reply};

pub(super) fn del(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(args.iter().filter(|key| keyspace.remove(key).is_some()).count()))
}

/// Counts the given keys that exist. A key that is listed twice is counted twice.
pub(super) fn exists(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(args.iter().filter(|key| keyspace.contains(key)).count()))
}

pub(super) fn key_type(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::Status(keyspace.get(&args[0]).map_or("none", Value::type_name).into()))
}

pub(super) fn keys(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::bulk_array(keyspace.keys().filter(|key| glob::matches(&args[0], key)).cloned()))
}

/// Renames a key. Renaming a key to itself does not count as a modification.
pub(super) fn rename(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    if !keyspace.contains(&args[0]) {
        return Err(CommandError::new("ERR no such key"));
    }
    if args[0] != args[1] {
        keyspace.rename(&args[0], &args[1]);
    }
    Ok(Reply::OK)
}

pub(super) fn dbsize(keyspace: &mut Keyspace, _: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(keyspace.len()))
}

pub(super) fn flush(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let is_valid_option = |arg: &Bytes| arg.eq_ignore_ascii_case(b"sync") || arg.eq_ignore_ascii_case(b"async");
    if args.len() > 1 || !args.iter().all(is_valid_option) {
        return Err(CommandError::SYNTAX);
    }
    keyspace.clear();
    Ok(Reply::OK)
}
