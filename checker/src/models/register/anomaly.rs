//! Anomalies of a register that should be linearizable.

use super::{RegisterOp, RegisterRet};
use crate::Value;
use crate::finding::context::{format_list, format_value};
use crate::finding::{Anomaly, Context, Title};

/// An operation on a register.
#[derive(Clone, Debug)]
pub(super) struct Access {
    pub(super) index: u64,
    pub(super) op: RegisterOp,
    /// The result of the operation, or `None` if the operation failed or its outcome is unknown.
    pub(super) ret: Option<RegisterRet>,
}

/// A known kind of linearizability violation of a register.
#[derive(Debug)]
pub(super) enum RegisterAnomaly {
    /// `read` observed the `old` value after `new` had replaced it. `old` is `None` for the initial value.
    /// `old_value_op` is
    /// the index of the operation on the old value that completed before the new value was observed.
    Stale { old: Option<AppliedWrite>, new: AppliedWrite, old_value_op: Option<u64>, read: Access },
    /// A write was rejected although it found the value that it needs.
    WronglyRejected(Access),
    /// Two reads returned different values after the writes of both values were acknowledged.
    ReadsDisagree { writes: [Access; 2], reads: [Access; 2] },
    /// Two claims took effect, although no delete could have happened between them.
    DoubleClaim([AppliedWrite; 2]),
    /// `read` observed the result of `chain`, a series of compare-and-sets that started from the value of `base`.
    /// `write` came between `base` and `read`, so it should have broken the chain or replaced its result.
    IgnoredWrite { base: Access, chain: Vec<Access>, write: Access, read: Access },
    /// Two compare-and-sets replaced the same value, which only `write` had written.
    DoubleCas { write: Option<Access>, winners: [AppliedWrite; 2] },
    /// `read` observed a value that no operation wrote. `unsuccessful_write`, if present, tried to write that value but
    /// failed or
    /// was rejected.
    NeverWritten { read: Access, unsuccessful_write: Option<Access> },
}

/// A write that took effect. If the write's own response does not prove when it took effect, `observed_by` is a read
/// that proves it.
#[derive(Debug)]
pub(super) struct AppliedWrite {
    pub(super) write: Access,
    pub(super) observed_by: Option<Access>,
}

impl Access {
    pub(super) fn is_rejected(&self) -> bool {
        matches!(self.ret, Some(RegisterRet::Refused(_)))
    }

    /// Returns the value that the operation stored, or may have stored.
    pub(super) fn written_value(&self) -> Option<&Value> {
        self.op.stored_value(self.ret.as_ref())
    }

    /// Returns the value that the register held according to the response.
    pub(super) fn observed_value(&self) -> Option<&Value> {
        let ret = self.ret.as_ref()?;
        // A create also succeeds if the register already holds its value.
        let is_ambiguous = matches!((&self.op, ret), (RegisterOp::Create(_), RegisterRet::Done));
        self.op.observed_value(Some(ret)).filter(|_| !is_ambiguous)
    }

    /// Formats the operation as the subject of a sentence, such as `Write #4 at n1`.
    fn format_subject(&self, context: &Context<'_>) -> String {
        let name = match self.op {
            RegisterOp::Read => "Read",
            RegisterOp::Delete | RegisterOp::Write(Value::Nil) => "Delete",
            RegisterOp::Write(_) => "Write",
            RegisterOp::Cas(..) => "Compare-and-set",
            RegisterOp::Claim(_) => "Claim",
            RegisterOp::Create(_) => "Create",
        };
        format!("{name} {}", context.format_op(self.index))
    }

    /// Describes the effect and outcome of a write, such as `set key "k" to 1 and was acknowledged`.
    fn describe_effect(&self, object: &str) -> String {
        match (self.op.written_value().filter(|value| !value.is_nil()).map(format_value), self.ret.is_some()) {
            (Some(value), true) => format!("set {object} to {value} and was acknowledged"),
            (Some(value), false) => format!("tried to set {object} to {value}, with an unknown outcome"),
            (None, true) => format!("removed {object} and was acknowledged"),
            (None, false) => format!("tried to remove {object}, with an unknown outcome"),
        }
    }

    /// Describes the value that the operation observed, such as `returned 1`. `adjective` is inserted before the value,
    /// as in `returned the old value 1`.
    fn describe_observation(&self, adjective: &str) -> String {
        let value = self
            .observed_value()
            .filter(|value| !value.is_nil())
            .map(|value| format!("{adjective}{}", format_value(value)));
        match (&self.op, self.is_rejected(), value) {
            (RegisterOp::Read, _, Some(value)) => format!("returned {value}"),
            (RegisterOp::Read, _, None) => "found no value".to_owned(),
            (_, true, Some(value)) => format!("was rejected because it found {value}"),
            (_, true, None) => "was rejected because it found no value".to_owned(),
            (_, false, Some(value)) => format!("succeeded in replacing {value}"),
            (_, false, None) => "succeeded as if there were no value".to_owned(),
        }
    }
}

impl Anomaly for RegisterAnomaly {
    fn supporting_operations(&self) -> Vec<u64> {
        match self {
            RegisterAnomaly::NeverWritten { unsuccessful_write: Some(write), .. } => vec![write.index],
            _ => Vec::new(),
        }
    }

    fn rivals(&self) -> Option<[u64; 2]> {
        let (RegisterAnomaly::DoubleClaim(winners) | RegisterAnomaly::DoubleCas { winners, .. }) = self else {
            return None;
        };
        Some(winners.each_ref().map(|winner| winner.write.index))
    }

    fn title(&self, context: &Context<'_>) -> Title {
        match self {
            RegisterAnomaly::Stale { read, .. } if read.written_value().is_some() => {
                Title::new("Lost update", "accepted an update based on an outdated value")
            }
            RegisterAnomaly::Stale { new: AppliedWrite { observed_by: Some(_), .. }, .. } => {
                Title::new("Stale read", "went back to an old value after returning a newer value")
            }
            RegisterAnomaly::Stale { new, .. } if new.write.written_value() == Some(&Value::Nil) => {
                Title::new("Stale read", "returned a value that had been deleted")
            }
            RegisterAnomaly::Stale { read, .. } if read.observed_value() == Some(&Value::Nil) => {
                Title::new("Stale read", "found no value after an acknowledged write")
            }
            RegisterAnomaly::Stale { .. } => Title::new("Stale read", "returned a value that had been overwritten"),
            RegisterAnomaly::WronglyRejected(_) => Title::new("Wrong rejection", "rejected a write without a reason"),
            RegisterAnomaly::ReadsDisagree { .. } => {
                Title::new("Inconsistent reads", "disagreed about which concurrent write won")
            }
            RegisterAnomaly::DoubleClaim(_) => {
                Title::new("Double claim", format!("gave the same {} away twice", context.object_noun("key")))
            }
            RegisterAnomaly::IgnoredWrite { .. } => {
                Title::new("Lost update", "let a compare-and-set overwrite a newer write")
            }
            RegisterAnomaly::DoubleCas { .. } => {
                Title::new("Lost update", "let two compare-and-sets replace the same value")
            }
            RegisterAnomaly::NeverWritten { unsuccessful_write: Some(_), .. } => {
                Title::new("Aborted read", "applied a write that it had reported as unsuccessful")
            }
            RegisterAnomaly::NeverWritten { .. } => Title::unexpected_value(),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let object = context.format_object(if key.is_empty() { "register" } else { "key" }, key);
        let format_subject = |access: &Access| access.format_subject(context);
        let format_written_value = |write: &Access| write.op.written_value().map_or_else(String::new, format_value);
        match self {
            RegisterAnomaly::Stale { old, new, old_value_op, read } => {
                describe_stale(old.as_ref(), new, *old_value_op, read, &object, context)
            }
            RegisterAnomaly::WronglyRejected(write) => format!(
                "{} was rejected, although {object} had {}",
                format_subject(write),
                if write.observed_value() == Some(&Value::Nil) { "no value" } else { "the expected value" }
            ),
            RegisterAnomaly::ReadsDisagree { writes: [first_write, second_write], reads: [first, second] } => format!(
                "Two concurrent writes set {object} to {} ({}) and to {} ({}). Both were acknowledged before the \
                 following reads started. {} {}. {} {}. Either write may win, but both reads must see the same winner",
                format_written_value(first_write),
                context.format_op(first_write.index),
                format_written_value(second_write),
                context.format_op(second_write.index),
                format_subject(first),
                first.describe_observation(""),
                format_subject(second),
                second.describe_observation(""),
            ),
            RegisterAnomaly::DoubleClaim([first_write, second_write]) => format!(
                "{}. {}. {}. One of the two claims should have been rejected",
                if first_write.observed_by.is_none() && second_write.observed_by.is_none() {
                    format!("Two claims both won {object}")
                } else {
                    format!("Two claims of {object} both took effect")
                },
                first_write.describe("it", context),
                second_write.describe("it", context),
            ),
            RegisterAnomaly::DoubleCas { write, winners: [first_write, second_write] } => format!(
                "{}. Two compare-and-sets both expected that value. {}. {}. One of the two should have been \
                 rejected, because the other had already changed the value",
                match write {
                    Some(write) => format!("{} {}", format_subject(write), write.describe_effect(&object)),
                    None => format!("At first, {object} had its initial value"),
                },
                first_write.describe("it", context),
                second_write.describe("it", context),
            ),
            RegisterAnomaly::IgnoredWrite { base, chain, write, read } => format!(
                "{} {}. {} then {}. {} started {} but {}. That value came from the value of #{} through \
                 compare-and-set {}. Either #{} should have made a compare-and-set fail, or it should have replaced \
                 the result",
                format_subject(base),
                base.describe_effect(&object),
                format_subject(write),
                write.describe_effect("it"),
                format_subject(read),
                context.format_delay(write.index, read.index),
                read.describe_observation(""),
                base.index,
                format_list(chain.iter().map(|cas| context.format_op(cas.index))),
                write.index,
            ),
            RegisterAnomaly::NeverWritten { read, unsuccessful_write: denied } => {
                let read_sentence = format!("{} {} for {object}", format_subject(read), read.describe_observation(""));
                match denied {
                    None => format!("{read_sentence}. No successful or pending write had stored that value"),
                    Some(write) if write.index == read.index => {
                        format!(
                            "{read_sentence}. That is its own new value, so the operation took effect despite the rejection"
                        )
                    }
                    Some(write) => format!(
                        "{} tried to set {object} to {} and {}, so it should have had no effect. {} {} anyway",
                        format_subject(write),
                        format_written_value(write),
                        if write.is_rejected() { "was rejected" } else { "failed" },
                        format_subject(read),
                        read.describe_observation(""),
                    ),
                }
            }
        }
    }
}

impl AppliedWrite {
    fn describe(&self, object: &str, context: &Context<'_>) -> String {
        let write = format!("{} {}", self.write.format_subject(context), self.write.describe_effect(object));
        match &self.observed_by {
            Some(confirming_read) => format!(
                "{write}. {} {}, so #{} took effect",
                confirming_read.format_subject(context),
                confirming_read.describe_observation(""),
                self.write.index
            ),
            None => write,
        }
    }
}

/// Describes a stale read. The arguments correspond to the fields of [`RegisterAnomaly::Stale`].
fn describe_stale(
    old: Option<&AppliedWrite>,
    new: &AppliedWrite,
    old_value_op: Option<u64>,
    read: &Access,
    object: &str,
    context: &Context<'_>,
) -> String {
    let mut sentences: Vec<String> = old.iter().map(|old| old.describe(object, context)).collect();
    let (writer, effect) =
        (new.write.format_subject(context), new.write.describe_effect(if old.is_some() { "it" } else { object }));
    match &new.observed_by {
        None => sentences.push(format!("{writer}{} {effect}", if old.is_some() { " then" } else { "" })),
        Some(confirming_read) => {
            let order_clause =
                old_value_op.map_or_else(String::new, |old| format!(" started after #{old} had completed and"));
            sentences.push(format!("{writer} {effect}"));
            sentences.push(format!(
                "{}{order_clause} {}",
                confirming_read.format_subject(context),
                confirming_read.describe_observation("the new value ")
            ));
        }
    }
    let delay = context.format_delay(new.observed_by.as_ref().unwrap_or(&new.write).index, read.index);
    sentences.push(format!(
        "{} started {delay} but {}",
        read.format_subject(context),
        read.describe_observation("the old value ")
    ));
    sentences.join(". ")
}
