//! The Redis commands that affect the connection, such as transactions and `WATCH`.

use bytes::Bytes;

use super::handshake;
use super::keyspace::Keyspace;
use super::reply::{CommandError, CommandResult, Reply, parse_integer, require_integer};
use super::session::{Session, Transaction};

type Handler = fn(&Keyspace, &mut Session, &[Bytes]) -> CommandResult;

/// A command that may read or modify the session, but never modifies the data.
pub(super) struct ConnectionCommand {
    pub(super) name: &'static str,
    pub(super) min_args: usize,
    pub(super) max_args: usize,
    pub(super) handler: Handler,
    /// Whether the command runs immediately inside a transaction instead of being queued.
    pub(super) is_immediate: bool,
}

const UNBOUNDED: usize = usize::MAX;

const COMMANDS: &[ConnectionCommand] = &[
    queued_command("auth", 1, UNBOUNDED, handshake::auth),
    queued_command("client", 1, UNBOUNDED, handshake::client),
    immediate_command("discard", 0, 0, discard),
    queued_command("echo", 1, 1, echo),
    queued_command("hello", 0, UNBOUNDED, handshake::hello),
    queued_command("info", 0, UNBOUNDED, handshake::info),
    immediate_command("multi", 0, 0, multi),
    queued_command("ping", 0, UNBOUNDED, ping),
    immediate_command("quit", 0, UNBOUNDED, quit),
    immediate_command("reset", 0, 0, reset),
    queued_command("select", 1, 1, select),
    queued_command("unwatch", 0, 0, unwatch),
    queued_command("wait", 2, 2, wait),
    immediate_command("watch", 1, UNBOUNDED, watch),
];

const fn queued_command(name: &'static str, min_args: usize, max_args: usize, handler: Handler) -> ConnectionCommand {
    ConnectionCommand { name, min_args, max_args, handler, is_immediate: false }
}

const fn immediate_command(
    name: &'static str,
    min_args: usize,
    max_args: usize,
    handler: Handler,
) -> ConnectionCommand {
    ConnectionCommand { name, min_args, max_args, handler, is_immediate: true }
}

/// Looks up a connection command by its lowercase name.
pub(super) fn find(name: &str) -> Option<&'static ConnectionCommand> {
    COMMANDS.iter().find(|command| command.name == name)
}

fn multi(_: &Keyspace, session: &mut Session, _: &[Bytes]) -> CommandResult {
    if session.in_transaction() {
        return Err(CommandError::new("ERR MULTI calls can not be nested"));
    }
    session.transaction = Some(Transaction::default());
    Ok(Reply::OK)
}

fn discard(_: &Keyspace, session: &mut Session, _: &[Bytes]) -> CommandResult {
    if session.transaction.take().is_none() {
        return Err(CommandError::new("ERR DISCARD without MULTI"));
    }
    session.unwatch();
    Ok(Reply::OK)
}

fn watch(keyspace: &Keyspace, session: &mut Session, keys: &[Bytes]) -> CommandResult {
    if session.in_transaction() {
        return Err(CommandError::new("ERR WATCH inside MULTI is not allowed"));
    }
    for key in keys {
        session.watch(keyspace, key);
    }
    Ok(Reply::OK)
}

fn unwatch(_: &Keyspace, session: &mut Session, _: &[Bytes]) -> CommandResult {
    session.unwatch();
    Ok(Reply::OK)
}

fn ping(_: &Keyspace, _: &mut Session, args: &[Bytes]) -> CommandResult {
    match args {
        [] => Ok(Reply::Status("PONG".into())),
        [text] => Ok(Reply::Bulk(text.clone())),
        _ => Err(CommandError::wrong_arity("ping")),
    }
}

fn echo(_: &Keyspace, _: &mut Session, args: &[Bytes]) -> CommandResult {
    Ok(Reply::Bulk(args[0].clone()))
}

/// Implements `SELECT`. There is only one database, as with `--databases 1`.
fn select(_: &Keyspace, _: &mut Session, args: &[Bytes]) -> CommandResult {
    match parse_integer(&args[0]).map(i32::try_from) {
        Some(Ok(0)) => Ok(Reply::OK),
        Some(Ok(_)) => Err(CommandError::new("ERR DB index is out of range")),
        Some(Err(_)) => {
            Err(CommandError::new("ERR value is out of range, value must between -2147483648 and 2147483647"))
        }
        None => Err(CommandError::NOT_AN_INTEGER),
    }
}

/// Implements `WAIT`. There are no replicas, so it returns 0 without waiting for the timeout.
fn wait(_: &Keyspace, _: &mut Session, args: &[Bytes]) -> CommandResult {
    require_integer(&args[0])?;
    let timeout = parse_integer(&args[1]).ok_or(CommandError::new("ERR timeout is not an integer or out of range"))?;
    if timeout < 0 {
        return Err(CommandError::new("ERR timeout is negative"));
    }
    Ok(Reply::Integer(0))
}

fn quit(_: &Keyspace, session: &mut Session, _: &[Bytes]) -> CommandResult {
    session.is_closing = true;
    Ok(Reply::OK)
}

fn reset(_: &Keyspace, session: &mut Session, _: &[Bytes]) -> CommandResult {
    session.reset();
    Ok(Reply::Status("RESET".into()))
}
