//! Redis commands for hashes, which store field-value pairs under one key.

use bytes::Bytes;

use crate::redis::keyspace::{Hash, Keyspace};
use crate::redis::reply::{CommandError, CommandResult, Reply, parse_integer, require_integer};

pub(super) fn hset(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    set_fields(keyspace, args, "hset").map(Reply::from_count)
}

pub(super) fn hmset(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    set_fields(keyspace, args, "hmset").map(|_| Reply::OK)
}

/// Sets the given fields and returns the number of new fields. The key counts as modified even if no value changes.
fn set_fields(keyspace: &mut Keyspace, args: &[Bytes], command_name: &str) -> Result<usize, CommandError> {
    let (pairs, []) = args[1..].as_chunks::<2>() else {
        return Err(CommandError::wrong_arity(command_name));
    };
    keyspace.edit(&args[0], |hash: &mut Hash| {
        let previous_len = hash.len();
        hash.extend(pairs.iter().map(|[field, value]| (field.clone(), value.clone())));
        Ok((hash.len() - previous_len, true))
    })
}

pub(super) fn hsetnx(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    keyspace.edit(&args[0], |hash: &mut Hash| {
        let is_missing = !hash.contains_key(&args[1]);
        if is_missing {
            hash.insert(args[1].clone(), args[2].clone());
        }
        Ok((Reply::from_bool(is_missing), is_missing))
    })
}

pub(super) fn hget(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?;
    Ok(Reply::bulk_or_null(hash.and_then(|hash| hash.get(&args[1])).cloned()))
}

pub(super) fn hmget(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?;
    let read_field = |field| Reply::bulk_or_null(hash.and_then(|hash| hash.get(field)).cloned());
    Ok(Reply::Array(args[1..].iter().map(read_field).collect()))
}

pub(super) fn hgetall(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?.into_iter().flatten();
    Ok(Reply::bulk_array(hash.flat_map(|(field, value)| [field.clone(), value.clone()])))
}

pub(super) fn hkeys(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?;
    Ok(Reply::bulk_array(hash.into_iter().flat_map(Hash::keys).cloned()))
}

pub(super) fn hvals(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?;
    Ok(Reply::bulk_array(hash.into_iter().flat_map(Hash::values).cloned()))
}

pub(super) fn hdel(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    keyspace.edit(&args[0], |hash: &mut Hash| {
        let removed_count = args[1..].iter().filter(|field| hash.remove(*field).is_some()).count();
        Ok((Reply::from_count(removed_count), removed_count > 0))
    })
}

pub(super) fn hexists(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let hash = keyspace.read::<Hash>(&args[0])?;
    Ok(Reply::from_bool(hash.is_some_and(|hash| hash.contains_key(&args[1]))))
}

pub(super) fn hlen(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(keyspace.read::<Hash>(&args[0])?.map_or(0, Hash::len)))
}

pub(super) fn hincrby(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let delta = require_integer(&args[2])?;
    keyspace.edit(&args[0], |hash: &mut Hash| {
        let old_value = match hash.get(&args[1]) {
            Some(value) => parse_integer(value).ok_or(CommandError::new("ERR hash value is not an integer"))?,
            None => 0,
        };
        let new_value = old_value.checked_add(delta).ok_or(CommandError::OVERFLOW)?;
        hash.insert(args[1].clone(), new_value.to_string().into());
        Ok((Reply::Integer(new_value), true))
    })
}
