//! Redis commands for strings, which the shortener uses to store links.

use bytes::{Bytes, BytesMut};

use super::expiry::TimeFormat;
use super::string_options::{Lifetime, StringOptions};
use crate::redis::keyspace::{Keyspace, Text, Value};
use crate::redis::reply::{CommandError, CommandResult, Reply};

pub(super) fn get(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::bulk_or_null(keyspace.read::<Text>(&args[0])?.cloned()))
}

pub(super) fn getset(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let old_value = get(keyspace, args)?;
    keyspace.put(&args[0], Value::Text(args[1].clone()));
    Ok(old_value)
}

pub(super) fn getdel(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let old_value = get(keyspace, args)?;
    keyspace.remove(&args[0]);
    Ok(old_value)
}

pub(super) fn getex(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let options = StringOptions::parse("getex", &args[1..])?;
    let Some(value) = keyspace.read::<Text>(&args[0])?.cloned() else { return Ok(Reply::Null) };

    match options.lifetime {
        Some(Lifetime::Limited(format, time)) => {
            let deadline_ms = format.parse_positive(keyspace, time, "getex")?;
            keyspace.expire_at(&args[0], deadline_ms);
        }
        Some(Lifetime::Unlimited) => {
            keyspace.persist(&args[0]);
        }
        Some(Lifetime::Keep) | None => {}
    }
    Ok(Reply::Bulk(value))
}

pub(super) fn set(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let options = StringOptions::parse("set", &args[2..])?;
    let deadline_ms = match options.lifetime {
        Some(Lifetime::Limited(format, time)) => Some(format.parse_positive(keyspace, time, "set")?),
        _ => None,
    };

    let old_value = options.return_old_value.then(|| get(keyspace, args)).transpose()?;
    let key_exists = keyspace.contains(&args[0]);
    if (options.only_if_missing && key_exists) || (options.only_if_present && !key_exists) {
        return Ok(old_value.unwrap_or(Reply::Null));
    }

    keyspace.put_keeping_deadline(&args[0], Value::Text(args[1].clone()));
    if let Some(deadline_ms) = deadline_ms {
        keyspace.expire_at(&args[0], deadline_ms);
    } else if options.lifetime != Some(Lifetime::Keep) {
        keyspace.persist(&args[0]);
    }
    Ok(old_value.unwrap_or(Reply::OK))
}

/// Implements `SETEX` and `PSETEX`.
pub(super) fn setex(keyspace: &mut Keyspace, args: &[Bytes], format: TimeFormat, name: &str) -> CommandResult {
    let deadline_ms = format.parse_positive(keyspace, &args[1], name)?;
    keyspace.put(&args[0], Value::Text(args[2].clone()));
    keyspace.expire_at(&args[0], deadline_ms);
    Ok(Reply::OK)
}

pub(super) fn setnx(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let is_missing = !keyspace.contains(&args[0]);
    if is_missing {
        keyspace.put(&args[0], Value::Text(args[1].clone()));
    }
    Ok(Reply::from_bool(is_missing))
}

/// Returns the value of each key. A key of another type reads as missing, because `MGET` never fails.
pub(super) fn mget(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let read_key = |key| Reply::bulk_or_null(keyspace.read::<Text>(key).ok().flatten().cloned());
    Ok(Reply::Array(args.iter().map(read_key).collect()))
}

pub(super) fn mset(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let (pairs, []) = args.as_chunks::<2>() else {
        return Err(CommandError::wrong_arity("mset"));
    };
    for [key, value] in pairs {
        keyspace.put(key, Value::Text(value.clone()));
    }
    Ok(Reply::OK)
}

pub(super) fn msetnx(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let (pairs, []) = args.as_chunks::<2>() else {
        return Err(CommandError::wrong_arity("msetnx"));
    };
    let all_missing = !pairs.iter().any(|[key, _]| keyspace.contains(key));
    if all_missing {
        mset(keyspace, args)?;
    }
    Ok(Reply::from_bool(all_missing))
}

pub(super) fn append(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    keyspace.edit(&args[0], |text: &mut Text| {
        let mut combined = BytesMut::from(text.as_ref());
        combined.extend_from_slice(&args[1]);
        *text = combined.freeze();
        Ok((Reply::from_count(text.len()), true))
    })
}

pub(super) fn strlen(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(keyspace.read::<Text>(&args[0])?.map_or(0, Bytes::len)))
}
