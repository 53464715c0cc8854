//! Parses the options of `SET` and `GETEX`.

use bytes::Bytes;

use super::expiry::TimeFormat;
use crate::redis::reply::CommandError;

/// The effect of a command on the deadline of its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lifetime<'a> {
    /// `KEEPTTL`.
    Keep,
    /// `PERSIST`.
    Unlimited,
    /// `EX`, `PX`, `EXAT` or `PXAT`, with a time that has not been validated yet.
    Limited(TimeFormat, &'a [u8]),
}

#[derive(Default)]
pub(super) struct StringOptions<'a> {
    pub(super) only_if_missing: bool,
    pub(super) only_if_present: bool,
    pub(super) return_old_value: bool,
    pub(super) lifetime: Option<Lifetime<'a>>,
}

impl<'a> StringOptions<'a> {
    /// Parses the options of the command `name`, which is `set` or `getex`.
    pub(super) fn parse(name: &str, args: &'a [Bytes]) -> Result<StringOptions<'a>, CommandError> {
        let mut options = StringOptions::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            match (name, arg.to_ascii_lowercase().as_slice()) {
                ("set", b"nx") if !options.only_if_present => options.only_if_missing = true,
                ("set", b"xx") if !options.only_if_missing => options.only_if_present = true,
                ("set", b"get") => options.return_old_value = true,
                ("set", b"keepttl") => options.set_lifetime(Lifetime::Keep)?,
                ("getex", b"persist") => options.set_lifetime(Lifetime::Unlimited)?,
                (_, option) => {
                    let format = TimeFormat::from_option(option).ok_or(CommandError::SYNTAX)?;
                    let time = args.next().ok_or(CommandError::SYNTAX)?;
                    options.set_lifetime(Lifetime::Limited(format, time))?;
                }
            }
        }
        Ok(options)
    }

    /// Fails if a different option has set the lifetime. If an option is repeated, its last time counts.
    fn set_lifetime(&mut self, lifetime: Lifetime<'a>) -> Result<(), CommandError> {
        let is_compatible = match (self.lifetime.replace(lifetime), lifetime) {
            (None, _) => true,
            (Some(Lifetime::Limited(old_format, _)), Lifetime::Limited(format, _)) => old_format == format,
            (Some(old_lifetime), _) => old_lifetime == lifetime,
        };
        if is_compatible { Ok(()) } else { Err(CommandError::SYNTAX) }
    }
}
