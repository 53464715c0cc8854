//! Redis commands that set and read the deadline of a key, which is the Unix time at which the key expires.
//!
//! Source: the Redis documentation, "EXPIRE".

use bytes::Bytes;

use crate::redis::keyspace::Keyspace;
use crate::redis::reply::{CommandError, CommandResult, Reply, require_integer};

/// How a command expresses a deadline. The variants have the names of the options of `SET`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TimeFormat {
    /// Seconds from now.
    Ex,
    /// Milliseconds from now.
    Px,
    /// Unix time in seconds.
    ExAt,
    /// Unix time in milliseconds.
    PxAt,
}

impl TimeFormat {
    pub(super) fn from_option(lowercase_option: &[u8]) -> Option<TimeFormat> {
        match lowercase_option {
            b"ex" => Some(TimeFormat::Ex),
            b"px" => Some(TimeFormat::Px),
            b"exat" => Some(TimeFormat::ExAt),
            b"pxat" => Some(TimeFormat::PxAt),
            _ => None,
        }
    }

    fn unit_ms(self) -> i64 {
        if matches!(self, TimeFormat::Ex | TimeFormat::ExAt) { 1000 } else { 1 }
    }

    fn origin_ms(self, keyspace: &Keyspace) -> i64 {
        if matches!(self, TimeFormat::Ex | TimeFormat::Px) { keyspace.now_ms() } else { 0 }
    }

    /// Converts an argument of the command `name` to a deadline in milliseconds.
    fn parse(self, keyspace: &Keyspace, time: &[u8], name: &str) -> Result<i64, CommandError> {
        let time = require_integer(time)?;
        let time_ms = time.checked_mul(self.unit_ms()).ok_or_else(|| invalid_time(name))?;
        time_ms.checked_add(self.origin_ms(keyspace)).ok_or_else(|| invalid_time(name))
    }

    /// Like [`TimeFormat::parse`], but rejects zero and negative times, as the string commands do.
    pub(super) fn parse_positive(self, keyspace: &Keyspace, time: &[u8], name: &str) -> Result<i64, CommandError> {
        let deadline_ms = self.parse(keyspace, time, name)?;
        if deadline_ms > self.origin_ms(keyspace) { Ok(deadline_ms) } else { Err(invalid_time(name)) }
    }
}

fn invalid_time(name: &str) -> CommandError {
    CommandError::from_text(&format!("ERR invalid expire time in '{name}' command"))
}

/// An option of `EXPIRE`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    Nx,
    Xx,
    Gt,
    Lt,
}

impl Condition {
    fn parse(option: &Bytes) -> Result<Condition, CommandError> {
        match option.to_ascii_lowercase().as_slice() {
            b"nx" => Ok(Condition::Nx),
            b"xx" => Ok(Condition::Xx),
            b"gt" => Ok(Condition::Gt),
            b"lt" => Ok(Condition::Lt),
            _ => Err(CommandError::from_text(&format!("ERR Unsupported option {}", String::from_utf8_lossy(option)))),
        }
    }

    /// Returns whether a new deadline may replace the old deadline. A key without a deadline lives forever.
    fn allows(self, old_ms: Option<i64>, new_ms: i64) -> bool {
        match self {
            Condition::Nx => old_ms.is_none(),
            Condition::Xx => old_ms.is_some(),
            Condition::Gt => old_ms.is_some_and(|old_ms| new_ms > old_ms),
            Condition::Lt => old_ms.is_none_or(|old_ms| new_ms < old_ms),
        }
    }
}

fn parse_conditions(options: &[Bytes]) -> Result<Vec<Condition>, CommandError> {
    let conditions: Vec<Condition> = options.iter().map(Condition::parse).collect::<Result<_, _>>()?;
    if conditions.contains(&Condition::Nx) && conditions.iter().any(|condition| *condition != Condition::Nx) {
        return Err(CommandError::new("ERR NX and XX, GT or LT options at the same time are not compatible"));
    }
    if conditions.contains(&Condition::Gt) && conditions.contains(&Condition::Lt) {
        return Err(CommandError::new("ERR GT and LT options at the same time are not compatible"));
    }
    Ok(conditions)
}

/// Implements `EXPIRE`, `PEXPIRE`, `EXPIREAT` and `PEXPIREAT`.
pub(super) fn expire(keyspace: &mut Keyspace, args: &[Bytes], format: TimeFormat, name: &str) -> CommandResult {
    let key = &args[0];
    let conditions = parse_conditions(&args[2..])?;
    let deadline_ms = format.parse(keyspace, &args[1], name)?;

    let old_ms = keyspace.deadline_ms(key);
    let applies = keyspace.contains(key) && conditions.iter().all(|condition| condition.allows(old_ms, deadline_ms));
    if applies {
        keyspace.expire_at(key, deadline_ms);
    }
    Ok(Reply::from_bool(applies))
}

/// Implements `TTL`, `PTTL`, `EXPIRETIME` and `PEXPIRETIME`, which round to the nearest unit.
pub(super) fn ttl(keyspace: &Keyspace, args: &[Bytes], format: TimeFormat) -> CommandResult {
    let Some(deadline_ms) = keyspace.deadline_ms(&args[0]) else {
        return Ok(Reply::Integer(if keyspace.contains(&args[0]) { -1 } else { -2 }));
    };

    let time_ms = deadline_ms - format.origin_ms(keyspace);
    Ok(Reply::Integer(time_ms.saturating_add(format.unit_ms() / 2) / format.unit_ms()))
}

pub(super) fn persist(keyspace: &mut Keyspace, args: &[Bytes]) -> CommandResult {
    Ok(Reply::from_bool(keyspace.persist(&args[0])))
}

/// Returns the time that deadlines refer to, in seconds and microseconds.
pub(super) fn time(keyspace: &mut Keyspace, _: &[Bytes]) -> CommandResult {
    let seconds = keyspace.now_ms() / 1000;
    let microseconds = keyspace.now_ms() % 1000 * 1000;
    Ok(Reply::bulk_array([seconds.to_string().into(), microseconds.to_string().into()]))
}
