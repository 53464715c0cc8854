//! Redis commands for strings, which the shortener uses to store links.

use bytes::{Bytes, BytesMut};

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

#[derive(Default)]
struct SetOptions {
    only_if_missing: bool,
    only_if_present: bool,
    return_old_value: bool,
}

impl SetOptions {
    fn parse(args: &[Bytes]) -> Result<SetOptions, CommandError> {
        let mut options = SetOptions::default();
        let mut has_expiry = false;
        let mut has_keepttl = false;
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match arg.to_ascii_lowercase().as_slice() {
                b"nx" if !options.only_if_present => options.only_if_missing = true,
                b"xx" if !options.only_if_missing => options.only_if_present = true,
                b"get" => options.return_old_value = true,
                b"keepttl" if !has_expiry => has_keepttl = true,
                b"ex" | b"px" | b"exat" | b"pxat" if !has_expiry && !has_keepttl => {
                    args.next().ok_or(CommandError::SYNTAX)?;
                    has_expiry = true;
                }
                _ => return Err(CommandError::SYNTAX),
            }
        }
        if has_expiry { Err(CommandError::EXPIRY_UNSUPPORTED) } else { Ok(options) }
    }
}

pub(super) fn set(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let options = SetOptions::parse(&args[2..])?;
    let old_value = options.return_old_value.then(|| get(keyspace, args)).transpose()?;
    let key_exists = keyspace.contains(&args[0]);
    if (options.only_if_missing && key_exists) || (options.only_if_present && !key_exists) {
        return Ok(old_value.unwrap_or(Reply::Null));
    }
    keyspace.put(&args[0], Value::Text(args[1].clone()));
    Ok(old_value.unwrap_or(Reply::OK))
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
