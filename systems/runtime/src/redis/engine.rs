//! Executes Redis commands one at a time, so every command and every transaction is atomic.

use std::time::Duration;

use bytes::Bytes;

use super::commands::{self, Command};
use super::connection::{self, ConnectionCommand};
use super::keyspace::{Keyspace, Value};
use super::reply::{CommandError, Reply};
use super::session::Session;
use super::{aof, handshake};

/// The Redis state machine, which owns the server's data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Engine {
    keyspace: Keyspace,
}

/// The result of executing a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandOutput {
    /// The reply to send once [`CommandOutput::log`] is as durable as the host's fsync policy requires.
    pub reply: Reply,
    /// The bytes to append to the log in a single write. Empty if the command changed nothing.
    pub log: Bytes,
}

/// The command that a request's name refers to.
#[derive(Clone, Copy)]
enum ResolvedCommand {
    Data(&'static Command),
    Connection(&'static ConnectionCommand),
    Exec,
}

impl ResolvedCommand {
    /// Returns the minimum and maximum number of arguments.
    fn arg_count_range(self) -> (usize, usize) {
        match self {
            ResolvedCommand::Data(command) => (command.min_args, command.max_args),
            ResolvedCommand::Connection(command) => (command.min_args, command.max_args),
            ResolvedCommand::Exec => (0, 0),
        }
    }

    fn is_immediate(self) -> bool {
        matches!(self, ResolvedCommand::Connection(command) if command.is_immediate)
    }
}

/// Looks up a command and validates its argument count, so that it can be queued or run.
fn resolve_command(command: &[Bytes]) -> Result<ResolvedCommand, CommandError> {
    let (name, args) = command.split_first().expect("a request has a command name");
    let lowercase_name = String::from_utf8_lossy(name).to_ascii_lowercase();
    let resolved = match lowercase_name.as_str() {
        "exec" => ResolvedCommand::Exec,
        lowercase_name => match (commands::find(lowercase_name), connection::find(lowercase_name)) {
            (Some(command), _) => ResolvedCommand::Data(command),
            (_, Some(command)) => ResolvedCommand::Connection(command),
            _ => return Err(CommandError::unknown_command(name, args)),
        },
    };
    let (min_args, max_args) = resolved.arg_count_range();
    if (min_args..=max_args).contains(&args.len()) {
        handshake::check_subcommand(&lowercase_name, args).map(|()| resolved)
    } else {
        Err(CommandError::wrong_arity(&lowercase_name))
    }
}

/// Handles a command that failed validation. The error makes an open transaction fail at `EXEC`, and a malformed `EXEC`
/// discards the transaction immediately.
fn reject_command(session: &mut Session, command: &[Bytes], error: CommandError) -> Reply {
    if !command[0].eq_ignore_ascii_case(b"exec") {
        session.abort();
        return error.into();
    }
    session.transaction = None;
    session.unwatch();
    let reason = error.0.trim_start_matches("ERR ");
    Reply::Error(format!("EXECABORT Transaction discarded because of: {reason}").into())
}

fn reply_without_log(reply: Reply) -> CommandOutput {
    CommandOutput { reply, log: Bytes::new() }
}

impl Engine {
    /// Returns the value of `key`, if it exists.
    pub(super) fn get(&self, key: &Bytes) -> Option<&Value> {
        self.keyspace.get(key)
    }

    /// Returns all keys and their values.
    pub(super) fn entries(&self) -> impl Iterator<Item = (&Bytes, &Value)> {
        self.keyspace.keys().filter_map(|key| Some((key, self.keyspace.get(key)?)))
    }

    /// Returns whether any key will expire.
    pub(super) fn has_deadlines(&self) -> bool {
        self.keyspace.has_deadlines()
    }

    /// Sets the Unix time for later commands, and deletes the keys that have expired. Returns the bytes to append to the
    /// log. The time starts at zero, and may move backward.
    #[must_use]
    pub fn set_time(&mut self, now: Duration) -> Bytes {
        let expired_keys = self.keyspace.set_time(i64::try_from(now.as_millis()).unwrap_or(i64::MAX));
        expired_keys.into_iter().flat_map(|key| aof::encode_record(&["DEL".into(), key])).collect()
    }

    /// Executes one command, whose first element is the command name.
    ///
    /// # Panics
    ///
    /// Panics if `command` is empty. [`super::take_request`] never returns an empty command.
    pub fn execute(&mut self, session: &mut Session, command: &[Bytes]) -> CommandOutput {
        let resolved = match resolve_command(command) {
            Ok(resolved) => resolved,
            Err(error) => return reply_without_log(reject_command(session, command, error)),
        };
        match (resolved, &mut session.transaction) {
            (ResolvedCommand::Exec, _) => self.exec(session),
            (resolved, Some(transaction)) if !resolved.is_immediate() => {
                transaction.queued_commands.push(command.to_vec());
                reply_without_log(Reply::QUEUED)
            }
            _ => self.run(session, resolved, command),
        }
    }

    /// Runs a command that has passed validation.
    fn run(&mut self, session: &mut Session, resolved: ResolvedCommand, command: &[Bytes]) -> CommandOutput {
        let args = &command[1..];
        let changes_before = self.keyspace.change_count();
        let result = match resolved {
            ResolvedCommand::Data(command) => (command.handler)(&mut self.keyspace, args),
            ResolvedCommand::Connection(command) => (command.handler)(&self.keyspace, session, args),
            ResolvedCommand::Exec => Err(CommandError::new("ERR EXEC without MULTI")),
        };

        let did_write = self.keyspace.change_count() != changes_before;
        let log = if did_write { aof::encode_write(command, &self.keyspace) } else { Bytes::new() };
        CommandOutput { reply: result.unwrap_or_else(Reply::from), log }
    }

    fn exec(&mut self, session: &mut Session) -> CommandOutput {
        let Some(transaction) = session.transaction.take() else {
            return reply_without_log(Reply::Error("ERR EXEC without MULTI".into()));
        };
        let is_dirty = session.is_dirty(&self.keyspace);
        session.unwatch();
        if transaction.is_aborted {
            let message = "EXECABORT Transaction discarded because of previous errors.";
            return reply_without_log(Reply::Error(message.into()));
        }
        if is_dirty {
            return reply_without_log(Reply::NullArray);
        }
        let mut writes = Vec::new();
        let mut replies = Vec::new();
        for command in &transaction.queued_commands {
            let resolved = resolve_command(command).expect("the command was validated when it was queued");
            let output = self.run(session, resolved, command);
            replies.push(output.reply);
            writes.extend_from_slice(&output.log);
        }
        session.executed_commands = transaction.queued_commands;
        CommandOutput { reply: Reply::Array(replies), log: aof::encode_transaction_record(&writes) }
    }
}
