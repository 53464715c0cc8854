//! The finding for a write that every final read misses.

use std::sync::Arc;

use super::LostWrite;
use crate::data::{Data, DataType, update_amount};
use crate::finding::context::format_value;
use crate::finding::replicas::{describe_effect, format_nullable_value};
use crate::finding::{Anomaly, Context, Title};
use crate::{Evidence, Value};

#[derive(Debug)]
struct Loss {
    write: u64,
    read: u64,
    effect: Effect,
}

/// What the write did, and what the final read found instead.
#[derive(Debug)]
enum Effect {
    Stored { value: Value, found: Value, winner: Option<(u64, Option<Arc<str>>)> },
    Counted { bound: i128, is_decrement: bool, found: Value },
    Added(Value),
}

impl LostWrite<'_> {
    /// Describes the loss, which was found in `data`.
    pub fn to_evidence(&self, data: &Data<'_>) -> Evidence {
        let object = &data.objects[self.key];
        let write = self.write.index();
        let read = self.read.index();
        let winner = self.winner.map(|winner| winner.index());
        let mut operations: Vec<u64> = winner.into_iter().chain([write, read]).collect();

        let effect = match data.kind {
            DataType::Register => Effect::Stored {
                value: self.value.clone(),
                found: self.final_value.clone(),
                // An operation that ended before the lost write began cannot have replaced it, so its kind does not matter.
                winner: self
                    .winner
                    .map(|winner| (winner.index(), (!winner.precedes(&self.write)).then(|| winner.f().into()))),
            },
            DataType::Counter => {
                // Any of the updates can be the missing one.
                operations.extend(object.acknowledged_writes().map(|write| write.operation.index()));
                let is_decrement = update_amount(&self.write) < Some(0);
                let counts = if is_decrement { object.highest_counts() } else { object.lowest_counts() };
                let bound = counts.range(..self.read.invoked_at()).next_back().map_or(0, |(_, count)| *count);
                Effect::Counted { bound, is_decrement, found: self.final_value.clone() }
            }
            DataType::Set | DataType::List => Effect::Added(self.value.clone()),
        };
        let evidence = Evidence {
            steps: vec![format!("#{write} was acknowledged"), format!("#{read} is a final read, and misses a write")],
            culprit: Some(read),
            ..Evidence::new("lost", self.key, operations).sorted()
        };
        evidence.with_anomaly(Loss { write, read, effect })
    }
}

impl Anomaly for Loss {
    fn title(&self, _: &Context<'_>) -> Title {
        match self.effect {
            Effect::Stored { value: Value::Nil, .. } => Title::new("Lost write", "undid an acknowledged delete"),
            _ => Title::new("Lost write", "dropped an acknowledged write"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let write = context.format_op(self.write);
        let read = context.format_op(self.read);
        let object = |noun| context.format_object(noun, key);

        match &self.effect {
            Effect::Stored { value, found, winner } => {
                let source = match winner.as_ref().map(|(index, f)| (context.format_op(*index), f.as_deref())) {
                    Some((winner, Some(f @ ("claim" | "create")))) if !value.is_nil() => {
                        format!(" from the {f} {winner}, but a {f} must not replace a value")
                    }
                    Some((winner, Some("cas"))) => {
                        format!(" from the compare-and-set {winner}, which did not build on it")
                    }
                    Some((winner, _)) => format!(" from the earlier write {winner}"),
                    None => String::new(),
                };
                let noun =
                    if context.operation(self.write).is_some_and(|own| own.f() == "claim") { "Claim" } else { "Write" };
                format!(
                    "{noun} {write} {} and was acknowledged, but every final read misses it. Read {read} returned {}{source}",
                    describe_effect(&object("key"), value),
                    format_nullable_value(found)
                )
            }
            Effect::Counted { bound, is_decrement, found } => {
                let (updates, side) = if *is_decrement { ("decrements", "higher") } else { ("increments", "lower") };
                format!(
                    "The acknowledged {updates} of {}, such as {write}, bring it to {bound}, but every final read is \
                     {side}. Read {read} returned {}",
                    object("counter"),
                    format_nullable_value(found)
                )
            }
            Effect::Added(element) => format!(
                "Write {write} added {} {}{} and was acknowledged. Neither {read} nor any other final read includes it",
                context.element_noun(),
                format_value(element),
                context.format_key_phrase("to", "key", key)
            ),
        }
    }
}
