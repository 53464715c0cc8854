//! The errors with which Redis rejects expiry and parts of the handshake in plans that lack `Behavior::RedisExpiry`.

use bytes::Bytes;

use super::commands::sets_deadline;
use super::reply::{CommandError, parse_integer};

const UNKNOWN_COMMANDS: &str = "auth expire expireat expiretime getex info persist pexpire pexpireat pexpiretime \
                                psetex pttl setex time touch ttl";

/// Rejects a command before it is queued.
pub(super) fn check_name(name: &[u8], args: &[Bytes]) -> Result<(), CommandError> {
    if UNKNOWN_COMMANDS.split(' ').any(|unknown| name.eq_ignore_ascii_case(unknown.as_bytes())) {
        return Err(CommandError::unknown_command(name, args));
    }
    if name.eq_ignore_ascii_case(b"client") && args.first().is_some_and(|arg| arg.eq_ignore_ascii_case(b"id")) {
        return Err(CommandError::unknown_client_subcommand(&args[0]));
    }
    Ok(())
}

/// Rejects a command when it runs.
pub(super) fn check_options(name: &[u8], args: &[Bytes]) -> Result<(), CommandError> {
    match (name.to_ascii_lowercase().as_slice(), args) {
        (b"set", [_, _, options @ ..]) if sets_deadline(options) => {
            Err(CommandError::new("ERR the embedded Redis has no clock and so no expiry"))
        }
        (b"hello", [version]) if parse_integer(version) == Some(3) => Err(CommandError::NO_PROTOCOL),
        (b"hello", [_, _, ..]) => Err(CommandError::SYNTAX),
        _ => Ok(()),
    }
}
