//! The Redis commands that operate only on data, with one module per value type, and the table that maps names to
//! commands.
//!
//! Commands that affect the connection, such as `MULTI`, `WATCH` and `SELECT`, are handled in the `connection` and
//! `engine` modules.

mod counters;
mod hashes;
mod keys;
mod lists;
mod sets;
mod strings;

use bytes::Bytes;

use super::keyspace::Keyspace;
use super::reply::CommandResult;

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

const fn command(name: &'static str, min_args: usize, max_args: usize, handler: Handler) -> Command {
    Command { name, min_args, max_args, handler }
}

/// The command table, sorted by name for binary search. As in Redis, these argument counts are checked before a command
/// is queued. Other checks, such as `HSET` requiring pairs, happen when the command runs, which in a transaction is at
/// `EXEC`.
const COMMANDS: &[Command] = &[
    command("append", 2, 2, strings::append),
    command("dbsize", 0, 0, keys::dbsize),
    command("decr", 1, 1, counters::decr),
    command("decrby", 2, 2, counters::decrby),
    command("del", 1, UNBOUNDED, keys::del),
    command("exists", 1, UNBOUNDED, keys::exists),
    command("flushall", 0, UNBOUNDED, keys::flush),
    command("flushdb", 0, UNBOUNDED, keys::flush),
    command("get", 1, 1, strings::get),
    command("getdel", 1, 1, strings::getdel),
    command("getset", 2, 2, strings::getset),
    command("hdel", 2, UNBOUNDED, hashes::hdel),
    command("hexists", 2, 2, hashes::hexists),
    command("hget", 2, 2, hashes::hget),
    command("hgetall", 1, 1, hashes::hgetall),
    command("hincrby", 3, 3, hashes::hincrby),
    command("hkeys", 1, 1, hashes::hkeys),
    command("hlen", 1, 1, hashes::hlen),
    command("hmget", 2, UNBOUNDED, hashes::hmget),
    command("hmset", 3, UNBOUNDED, hashes::hmset),
    command("hset", 3, UNBOUNDED, hashes::hset),
    command("hsetnx", 3, 3, hashes::hsetnx),
    command("hvals", 1, 1, hashes::hvals),
    command("incr", 1, 1, counters::incr),
    command("incrby", 2, 2, counters::incrby),
    command("keys", 1, 1, keys::keys),
    command("llen", 1, 1, lists::llen),
    command("lpop", 1, UNBOUNDED, lists::lpop),
    command("lpush", 2, UNBOUNDED, lists::lpush),
    command("lrange", 3, 3, lists::lrange),
    command("mget", 1, UNBOUNDED, strings::mget),
    command("mset", 2, UNBOUNDED, strings::mset),
    command("msetnx", 2, UNBOUNDED, strings::msetnx),
    command("rename", 2, 2, keys::rename),
    command("rpop", 1, UNBOUNDED, lists::rpop),
    command("rpush", 2, UNBOUNDED, lists::rpush),
    command("sadd", 2, UNBOUNDED, sets::sadd),
    command("scard", 1, 1, sets::scard),
    command("set", 2, UNBOUNDED, strings::set),
    command("setnx", 2, 2, strings::setnx),
    command("sismember", 2, 2, sets::sismember),
    command("smembers", 1, 1, sets::smembers),
    command("srem", 2, UNBOUNDED, sets::srem),
    command("strlen", 1, 1, strings::strlen),
    command("type", 1, 1, keys::key_type),
    command("unlink", 1, UNBOUNDED, keys::del),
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
