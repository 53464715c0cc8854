//! The Redis commands that operate only on data, with one module per value type, and the table that maps names to
//! commands.
//!
//! Commands that affect the connection, such as `MULTI`, `WATCH` and `SELECT`, are handled in the `connection` and
//! `engine` modules.

mod counters;
mod expiry;
mod hashes;
mod keys;
mod lists;
mod sets;
mod string_options;
mod strings;

use bytes::Bytes;

use super::keyspace::{Keyspace, List};
use super::reply::CommandResult;
use expiry::TimeFormat::{Ex, ExAt, Px, PxAt};

/// The implementation of a data command. The arguments exclude the command name.
pub(super) type Handler = fn(&mut Keyspace, &[Bytes]) -> CommandResult;

/// An entry in the command table.
pub(super) struct Command {
    /// The command name in lowercase, as it appears in Redis error messages.
    pub(super) name: &'static str,
    /// The minimum number of arguments, excluding the command name.
    pub(super) min_args: usize,
    /// The maximum number of arguments, excluding the command name.
    pub(super) max_args: usize,
    pub(super) handler: Handler,
}

const UNBOUNDED: usize = usize::MAX;

const fn data_command(name: &'static str, min_args: usize, max_args: usize, handler: Handler) -> Command {
    Command { name, min_args, max_args, handler }
}

/// The command table, sorted by name for binary search. As in Redis, these argument counts are checked before a command
/// is queued. Other checks, such as `HSET` requiring pairs, happen when the command runs, which in a transaction is at
/// `EXEC`.
const COMMANDS: &[Command] = &[
    data_command("append", 2, 2, strings::append),
    data_command("dbsize", 0, 0, keys::dbsize),
    data_command("decr", 1, 1, |keyspace, args| counters::increment(keyspace, &args[0], -1)),
    data_command("decrby", 2, 2, counters::decrby),
    data_command("del", 1, UNBOUNDED, keys::del),
    data_command("exists", 1, UNBOUNDED, keys::exists),
    data_command("expire", 2, UNBOUNDED, |keyspace, args| expiry::expire(keyspace, args, Ex, "expire")),
    data_command("expireat", 2, UNBOUNDED, |keyspace, args| expiry::expire(keyspace, args, ExAt, "expireat")),
    data_command("expiretime", 1, 1, |keyspace, args| expiry::ttl(keyspace, args, ExAt)),
    data_command("flushall", 0, UNBOUNDED, keys::flush),
    data_command("flushdb", 0, UNBOUNDED, keys::flush),
    data_command("get", 1, 1, strings::get),
    data_command("getdel", 1, 1, strings::getdel),
    data_command("getex", 1, UNBOUNDED, strings::getex),
    data_command("getset", 2, 2, strings::getset),
    data_command("hdel", 2, UNBOUNDED, hashes::hdel),
    data_command("hexists", 2, 2, hashes::hexists),
    data_command("hget", 2, 2, hashes::hget),
    data_command("hgetall", 1, 1, hashes::hgetall),
    data_command("hincrby", 3, 3, hashes::hincrby),
    data_command("hkeys", 1, 1, hashes::hkeys),
    data_command("hlen", 1, 1, hashes::hlen),
    data_command("hmget", 2, UNBOUNDED, hashes::hmget),
    data_command("hmset", 3, UNBOUNDED, hashes::hmset),
    data_command("hset", 3, UNBOUNDED, hashes::hset),
    data_command("hsetnx", 3, 3, hashes::hsetnx),
    data_command("hvals", 1, 1, hashes::hvals),
    data_command("incr", 1, 1, |keyspace, args| counters::increment(keyspace, &args[0], 1)),
    data_command("incrby", 2, 2, counters::incrby),
    data_command("keys", 1, 1, keys::keys),
    data_command("llen", 1, 1, lists::llen),
    data_command("lpop", 1, UNBOUNDED, |keyspace, args| lists::pop(keyspace, args, "lpop", List::pop_front)),
    data_command("lpush", 2, UNBOUNDED, |keyspace, args| lists::push(keyspace, args, List::push_front)),
    data_command("lrange", 3, 3, lists::lrange),
    data_command("mget", 1, UNBOUNDED, strings::mget),
    data_command("mset", 2, UNBOUNDED, strings::mset),
    data_command("msetnx", 2, UNBOUNDED, strings::msetnx),
    data_command("persist", 1, 1, expiry::persist),
    data_command("pexpire", 2, UNBOUNDED, |keyspace, args| expiry::expire(keyspace, args, Px, "pexpire")),
    data_command("pexpireat", 2, UNBOUNDED, |keyspace, args| expiry::expire(keyspace, args, PxAt, "pexpireat")),
    data_command("pexpiretime", 1, 1, |keyspace, args| expiry::ttl(keyspace, args, PxAt)),
    data_command("psetex", 3, 3, |keyspace, args| strings::setex(keyspace, args, Px, "psetex")),
    data_command("pttl", 1, 1, |keyspace, args| expiry::ttl(keyspace, args, Px)),
    data_command("rename", 2, 2, keys::rename),
    data_command("rpop", 1, UNBOUNDED, |keyspace, args| lists::pop(keyspace, args, "rpop", List::pop_back)),
    data_command("rpush", 2, UNBOUNDED, |keyspace, args| lists::push(keyspace, args, List::push_back)),
    data_command("sadd", 2, UNBOUNDED, sets::sadd),
    data_command("scard", 1, 1, sets::scard),
    data_command("set", 2, UNBOUNDED, strings::set),
    data_command("setex", 3, 3, |keyspace, args| strings::setex(keyspace, args, Ex, "setex")),
    data_command("setnx", 2, 2, strings::setnx),
    data_command("sismember", 2, 2, sets::sismember),
    data_command("smembers", 1, 1, sets::smembers),
    data_command("srem", 2, UNBOUNDED, sets::srem),
    data_command("strlen", 1, 1, strings::strlen),
    data_command("time", 0, 0, expiry::time),
    data_command("touch", 1, UNBOUNDED, keys::exists),
    data_command("ttl", 1, 1, |keyspace, args| expiry::ttl(keyspace, args, Ex)),
    data_command("type", 1, 1, keys::key_type),
    data_command("unlink", 1, UNBOUNDED, keys::del),
];

/// Looks up a command by its lowercase name.
pub(super) fn find(name: &str) -> Option<&'static Command> {
    let search_result = COMMANDS.binary_search_by(|command| command.name.cmp(name));
    search_result.ok().map(|index| &COMMANDS[index])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_every_command_in_the_table() {
        assert!(COMMANDS.iter().all(|command| find(command.name).is_some()));
        assert!(find("nosuch").is_none());
    }
}
