//! Redis commands for sets.

use bytes::Bytes;

use crate::redis::keyspace::{Keyspace, Set};
use crate::redis::reply::{CommandResult, Reply};

pub(super) fn sadd(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    keyspace.edit(&args[0], |set: &mut Set| {
        let added_count = args[1..].iter().filter(|&member| set.insert(member.clone())).count();
        Ok((Reply::from_count(added_count), added_count > 0))
    })
}

pub(super) fn srem(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    keyspace.edit(&args[0], |set: &mut Set| {
        let removed_count = args[1..].iter().filter(|&member| set.remove(member)).count();
        Ok((Reply::from_count(removed_count), removed_count > 0))
    })
}

pub(super) fn sismember(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    let set = keyspace.read::<Set>(&args[0])?;
    Ok(Reply::from_bool(set.is_some_and(|set| set.contains(&args[1]))))
}

pub(super) fn smembers(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::bulk_array(keyspace.read::<Set>(&args[0])?.into_iter().flatten().cloned()))
}

pub(super) fn scard(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_count(keyspace.read::<Set>(&args[0])?.map_or(0, Set::len)))
}
