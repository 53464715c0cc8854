//! Redis commands for lists.

use bytes::Bytes;

use crate::redis::keyspace::{Keyspace, List};
use crate::redis::reply::{CommandError, CommandResult, Reply, parse_integer, require_integer};

pub(super) fn push(keyspace: &mut Keyspace, args: &[Bytes], push: fn(&mut List, Bytes)) -> CommandResult {
    keyspace.edit(&args[0], |list: &mut List| {
        for member in &args[1..] {
            push(list, member.clone());
        }
        Ok((Reply::from_count(list.len()), true))
    })
}

type PopFn = fn(&mut List) -> Option<Bytes>;

/// Implements `LPOP` and `RPOP`. With a count argument, the reply is an array, or the null array if the key is missing.
pub(super) fn pop(keyspace: &mut Keyspace, args: &[Bytes], command_name: &str, pop: PopFn) -> CommandResult {
    let count = match args {
        [_] => None,
        [_, count] => {
            let count = parse_integer(count).and_then(|count| usize::try_from(count).ok());
            Some(count.ok_or(CommandError::new("ERR value is out of range, must be positive"))?)
        }
        _ => return Err(CommandError::wrong_arity(command_name)),
    };
    if !keyspace.contains(&args[0]) {
        return Ok(if count.is_some() { Reply::NullArray } else { Reply::Null });
    }
    keyspace.edit(&args[0], |list: &mut List| {
        let Some(count) = count else {
            return Ok((Reply::bulk_or_null(pop(list)), true));
        };
        let pop_count = count.min(list.len());
        Ok((Reply::bulk_array((0..pop_count).filter_map(|_| pop(list))), pop_count > 0))
    })
}

/// Returns the elements from the first index to the last index, inclusive. A negative index counts from the end.
pub(super) fn lrange(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let first_index = require_integer(&args[1])?;
    let last_index = require_integer(&args[2])?;
    let Some(members) = keyspace.read::<List>(&args[0])? else {
        return Ok(Reply::Array(Vec::new()));
    };
    let length = i64::try_from(members.len()).expect("no list in memory has 2^63 members");
    let resolve_index = |index: i64| if index < 0 { index.saturating_add(length) } else { index };
    let first_index = usize::try_from(resolve_index(first_index)).unwrap_or(0);
    let end_index = usize::try_from(resolve_index(last_index).saturating_add(1)).unwrap_or(0);
    Ok(Reply::bulk_array(members.iter().take(end_index).skip(first_index).cloned()))
}

pub(super) fn llen(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(keyspace.read::<List>(&args[0])?.map_or(0, List::len)))
}
