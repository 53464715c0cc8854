//! Gives each client a process number, and tells clients from other actors such as the nemesis.

use super::fields::Fields;
use super::settings::word_of;
use super::table::RowKind;
use crate::Value;
use crate::excerpt::quote_name;
use crate::hash::HashSet;
use crate::records::{Code, CodeMap, Field};
use crate::vocabulary::roles::Role;

/// The number of clients whose names the description of a reading lists.
const MAX_LISTED_NAMES: usize = 4;

/// The process numbers of a file's clients.
#[derive(Default)]
pub(super) struct Clients<'r> {
    field: Option<&'r Field>,
    /// The process of each client whose cell is not a plain number.
    named: CodeMap<u64>,
    /// The first few clients whose name is not their process number.
    pub(super) renamed: Vec<(String, u64)>,
    /// A number that is higher than that of any client, unless that overflows.
    first_unused: u64,
}

impl<'r> Clients<'r> {
    /// Numbers the clients, and marks the rows of other actors in `kinds`.
    ///
    /// A named actor is a client if it invokes an operation, and is not the nemesis.
    pub(super) fn find(fields: &Fields<'r>, kinds: &mut [RowKind]) -> Clients<'r> {
        let Some(field) = fields.get(Role::Client) else { return Clients::default() };
        let mut clients = Clients { field: Some(field), ..Clients::default() };
        let has_invocations = kinds.contains(&RowKind::Invocation);
        let is_info = |row| fields.get(Role::Type).is_some_and(|field| field.text(row) == Some("info"));
        let is_client = |row, kind| match &*field.value(row) {
            Value::Int(0..) | Value::Number(_) => true,
            _ if has_invocations => kind == RowKind::Invocation,
            _ => !is_info(row),
        };

        let mut numbers = HashSet::default();
        let mut active_names = HashSet::default();
        let mut seen_clients = CodeMap::default();
        for (row, kind) in kinds.iter().enumerate() {
            if seen_clients.get(field.code(row)).is_some() {
                continue;
            }
            match field.code(row).as_decimal() {
                Some((number, 0)) => drop(numbers.insert(number)),
                _ if is_client(row, *kind) => drop(active_names.insert(field.code(row))),
                _ => continue,
            }
            seen_clients.insert(field.code(row), ());
        }

        let mut names: Vec<Code> = active_names.into_iter().filter(|code| !is_nemesis(field, *code)).collect();
        names.sort_unstable();
        names.retain(|code| *code != Code::NIL);
        clients.number_names(field, &names, &mut numbers);
        clients.first_unused = numbers.iter().max().map_or(0, |number| number.wrapping_add(1));

        for (row, kind) in kinds.iter_mut().enumerate() {
            if *kind != RowKind::Skipped && !field.is_nil(row) && clients.process(row).is_none() {
                *kind = RowKind::Action;
            }
        }
        clients
    }

    /// A name that is a number keeps it, unless that number is in use. Other names get the lowest free numbers.
    fn number_names(&mut self, field: &Field, names: &[Code], numbers: &mut HashSet<u64>) {
        let mut lowest_free = 0;
        for code in names {
            let name = field.decode(*code);
            let own_number =
                super::timestamps::parse_integer(&word_of(&name)).and_then(|number| u64::try_from(number).ok());
            while numbers.contains(&lowest_free) {
                lowest_free += 1;
            }

            let number = own_number.filter(|number| !numbers.contains(number)).unwrap_or(lowest_free);
            if Some(number) != own_number && self.renamed.len() < MAX_LISTED_NAMES {
                self.renamed.push((quote_name(&word_of(&name)), number));
            }
            numbers.insert(number);
            self.named.insert(*code, number);
        }
    }

    /// Returns the process of the client that `row` names.
    #[inline]
    pub(super) fn process(&self, row: usize) -> Option<u64> {
        let code = self.field?.code(row);
        match code.as_decimal() {
            Some((number, 0)) => Some(number),
            _ => self.named.get(code).copied(),
        }
    }

    /// Returns a process for the operation that `row` invokes, which no other operation has.
    pub(super) fn own_process(&self, row: usize) -> u64 {
        self.first_unused.wrapping_add(row as u64)
    }
}

fn is_nemesis(field: &Field, code: Code) -> bool {
    word_of(&field.decode(code)).trim_start_matches(':').to_ascii_lowercase().starts_with("nemesis")
}
