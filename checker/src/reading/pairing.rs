//! Pairs the record of each invocation with the record of its completion.

use super::table::{Layout, RowKind, Table};
use crate::Value;
use crate::excerpt::quote_name;
use crate::records::{Code, CodeMap, Field, FormatError};
use crate::vocabulary::roles::Role;

const NO_ROW: u32 = u32::MAX;

/// The maximum number of open operations in a file that has neither clients nor IDs.
const MAX_OPEN_OPERATIONS: usize = 256;

/// The pairs of a file that has one record per event.
#[derive(Default)]
pub(super) struct Pairing {
    /// The other row of each row's operation.
    partners: Vec<u32>,
    /// Whether each client has one operation at a time, so that it is a process.
    pub(super) is_by_client: bool,
    /// The first record that has no partner, although it needs one.
    pub(super) unpaired: Option<FormatError>,
}

impl Pairing {
    /// Pairs the records by their client if that works, and otherwise by their ID or their contents.
    pub(super) fn find(table: &Table<'_>) -> Result<Pairing, FormatError> {
        let [client, id] = [Role::Client, Role::Id].map(|role| table.fields.get(role));
        let client = client
            .filter(|_| table.invocations().chain(table.completions()).any(|row| table.clients.process(row).is_some()));
        if let Some(client) = client
            && let Some(row) = table.invocations().find(|row| client.is_nil(*row))
        {
            let reason = format!("{} is empty, but other operations have a client", quote_name(&client.name));
            return Err(table.records.error_at(row, reason));
        }
        if table.layout != Layout::Events {
            return Ok(Pairing { is_by_client: client.is_some(), ..Pairing::default() });
        }

        let by_client = client.map(|client| Pairing { is_by_client: true, ..pair_by(table, client, None) });
        if by_client.as_ref().is_some_and(|pairing| pairing.unpaired.is_none()) {
            return Ok(by_client.unwrap_or_default());
        }
        let scopes = [None].into_iter().chain(client.map(Some));
        let by_id =
            id.and_then(|id| scopes.map(|scope| pair_by(table, id, scope)).find(|pairing| pairing.unpaired.is_none()));
        by_id.or(by_client).map_or_else(|| pair_by_contents(table), Ok)
    }

    fn new(table: &Table<'_>) -> Pairing {
        Pairing { partners: vec![NO_ROW; table.len()], ..Pairing::default() }
    }

    fn link(&mut self, invocation: usize, completion: usize) {
        let to_u32 = |row| u32::try_from(row).expect("a file in memory has fewer than 2^32 records");
        self.partners[invocation] = to_u32(completion);
        self.partners[completion] = to_u32(invocation);
    }

    /// Returns the other row of the operation that `row` is a part of.
    #[inline]
    pub(super) fn partner(&self, row: usize) -> Option<usize> {
        self.partners.get(row).filter(|partner| **partner != NO_ROW).map(|partner| *partner as usize)
    }
}

/// Pairs each completion with the open invocation that has the same cells in `field` and `scope`.
fn pair_by(table: &Table<'_>, field: &Field, scope: Option<&Field>) -> Pairing {
    let mut pairing = Pairing::new(table);
    let mut open_rows_by_scope: CodeMap<CodeMap<usize>> = CodeMap::default();
    for (row, kind) in table.kinds.iter().enumerate() {
        let scope = scope.map_or(Code::NIL, |scope| scope.code(row));
        let open_rows = open_rows_by_scope.get_or_insert_with(scope, CodeMap::default);
        let problem = match kind {
            RowKind::Invocation => open_rows.insert(field.code(row), row).map(Some),
            RowKind::Completion => match open_rows.remove(field.code(row)) {
                Some(invocation) => {
                    pairing.link(invocation, row);
                    None
                }
                None => Some(None),
            },
            _ => None,
        };
        if let Some(open_row) = problem {
            pairing.unpaired.get_or_insert_with(|| unpaired_error(table, field, row, open_row));
        }
    }
    pairing
}

/// Describes an invocation that overlaps `open_row`, or else a completion without an invocation.
fn unpaired_error(table: &Table<'_>, field: &Field, row: usize, open_row: Option<usize>) -> FormatError {
    let actor = format!("{} {}", quote_name(&field.name), crate::excerpt::describe_value(&field.value(row)));
    let reason = match open_row {
        Some(open_row) => format!(
            "{actor} invokes an operation while its operation from line {} is still open; record a timeout as `info`, \
             or name the field that identifies an operation with --field id=NAME",
            table.records.line_of(open_row)
        ),
        None => format!("{actor} completes an operation that it never invoked"),
    };
    table.records.error_at(row, reason)
}

/// Pairs each completion with the most similar open invocation.
///
/// If several are equally similar, the choice could invent an order. Only Jepsen's own test data needs that, for models
/// that ignore the order.
fn pair_by_contents(table: &Table<'_>) -> Result<Pairing, FormatError> {
    let error = |row, problem: &str| {
        let hint =
            table.missing_role("identifies the client or the operation", "--field client=NAME or --field id=NAME");
        table.records.error_at(row, format!("{problem}, and {hint}"))
    };

    let mut pairing = Pairing::new(table);
    let mut open_rows: Vec<usize> = Vec::new();
    for (row, kind) in table.kinds.iter().enumerate() {
        match kind {
            RowKind::Invocation if open_rows.len() == MAX_OPEN_OPERATIONS => {
                return Err(error(row, "too many operations are open at once"));
            }
            RowKind::Invocation => open_rows.push(row),
            RowKind::Completion => {
                let scores: Vec<Similarity> = open_rows.iter().map(|open| similarity(table, *open, row)).collect();
                let best = scores.iter().max().filter(|score| **score > Similarity::None);
                let mut matches = (0..scores.len()).filter(|position| Some(&scores[*position]) == best);
                let position = matches.next().ok_or_else(|| error(row, "this completion matches no invocation"))?;
                if matches.next().is_some() && !table.is_jepsen() {
                    return Err(error(row, "this completion matches several invocations"));
                }
                pairing.link(open_rows.remove(position), row);
            }
            _ => {}
        }
    }
    Ok(pairing)
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Similarity {
    None,
    SameKey,
    SameSteps,
    SameArgument,
}

fn similarity(table: &Table<'_>, invocation: usize, completion: usize) -> Similarity {
    let [request, response] = [invocation, completion].map(|row| table.cell(Role::Value, row));
    if table.name(invocation).text != table.name(completion).text || table.key(invocation) != table.key(completion) {
        Similarity::None
    } else if request == response {
        Similarity::SameArgument
    } else if steps_of(&request).is_some() && steps_of(&request) == steps_of(&response) {
        Similarity::SameSteps
    } else {
        Similarity::SameKey
    }
}

/// Returns the name and the key of each step of a transaction.
fn steps_of(value: &Value) -> Option<Vec<&[Value]>> {
    value.as_list()?.iter().map(|step| step.as_list()?.get(..2)).collect()
}
