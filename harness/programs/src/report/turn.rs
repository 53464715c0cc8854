//! Finds the last good read and the first bad read of a key. The damage happened between them.

use netsplit_checker::{Operation, Value};
use netsplit_core::report::facts::account::operations::{includes, precedes, written_value};
use netsplit_core::report::facts::context::ReportContext;
use netsplit_core::report::sentences::fault_text::FaultWindow;
use netsplit_core::report::sentences::formatting::{format_response, format_timestamp, truncate};

use super::Fact;

/// Two consecutive reads at the node of the anomalous read.
pub(super) struct Turn<'s, 'a> {
    good_read: &'s Operation<'a>,
    bad_read: &'s Operation<'a>,
}

impl<'s, 'a> Turn<'s, 'a> {
    /// Returns the last turn up to `culprit`. A good read has the last write among `operations`, or a higher count.
    pub(super) fn find(
        context: &'s ReportContext<'a>,
        culprit: &Operation<'_>,
        operations: &[&Operation<'_>],
    ) -> Option<Turn<'s, 'a>> {
        let is_same_read = |read: &&Operation<'_>| {
            let [own, other] = [culprit, *read].map(|read| (read.f(), read.key(), read.invocation().node));
            read.f() == "read" && own == other && read.is_ok() && read.index() <= culprit.index()
        };
        let reads: Vec<&Operation<'a>> = context.operations.iter().filter(is_same_read).collect();

        let missed_value = operations.iter().rev().find_map(|write| written_value(write));
        let is_counter = operations.iter().any(|write| write.f() == "add") && culprit.response()?.as_int().is_some();
        let is_turn = |good: &Value, bad: &Value| match &missed_value {
            _ if is_counter => good.as_int() > bad.as_int(),
            Some(value) => includes(good, value) && !includes(bad, value),
            None => false,
        };
        reads.windows(2).rev().find_map(|pair| {
            let turn = Turn { good_read: pair[0], bad_read: pair[1] };
            (precedes(pair[0], pair[1]) && is_turn(pair[0].response()?, pair[1].response()?)).then_some(turn)
        })
    }

    pub(super) fn overlaps(&self, context: &ReportContext<'_>, fault: &FaultWindow) -> bool {
        self.good_read.invocation().time <= fault.end_time && fault.start_time <= context.end_time(self.bad_read)
    }

    /// Describes those of the two reads that are not `listed` as part of the counterexample.
    pub(super) fn facts(&self, context: &ReportContext<'_>, listed: &[u64]) -> Vec<Fact> {
        let reads = [(self.good_read, "last good"), (self.bad_read, "first bad")].into_iter();
        let to_fact = |(read, kind): (&Operation<'_>, &str)| {
            let at = context.end_time(read);
            let response = truncate(&format_response(context, read).unwrap_or_default());
            (at, format!("The {kind} read, #{}, returned {response} at {}.", read.index(), format_timestamp(at)))
        };
        reads.filter(|(read, _)| !listed.contains(&read.index())).map(to_fact).collect()
    }
}
