//! Reads the systems of a study, and expands each sweep into one name for every combination of its values.

use super::entry::{Entry, Mistake};

/// The most designs of one study. A design takes several seconds of CPU time.
const MAX_SYSTEMS: usize = 200;

const EXAMPLE: &str = "{ name = \"quorum\", r = [1, 2] }";

/// One design of a study.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedSystem {
    /// The name or the config file, with any parameters, as the command line takes it.
    pub name: String,
    /// The line of the study that lists the design.
    pub line: usize,
}

/// A system with the values of each of its parameters.
struct Sweep {
    name: String,
    parameters: Vec<(String, Vec<String>)>,
}

pub(super) fn read(systems: &Entry<'_>) -> Result<Vec<ListedSystem>, Mistake> {
    let items = systems.items();
    let sweeps: Vec<Sweep> = items.iter().map(Sweep::read).collect::<Result<_, _>>()?;
    match sweeps.iter().map(Sweep::size).fold(0, usize::saturating_add) {
        0 => return Err(systems.mistake("`systems` is empty; list a design, or remove the key")),
        size if size > MAX_SYSTEMS => {
            let message = format!("the study has {size} designs, and the limit is {MAX_SYSTEMS}; list fewer values");
            return Err(systems.mistake(message));
        }
        _ => {}
    }
    let list = |(item, sweep): (&Entry<'_>, &Sweep)| {
        let line = item.line();
        sweep.names().into_iter().map(move |name| ListedSystem { name, line })
    };
    Ok(items.iter().zip(&sweeps).flat_map(list).collect())
}

impl Sweep {
    fn read(item: &Entry<'_>) -> Result<Sweep, Mistake> {
        if !item.is_table() {
            let name = item.text(&format!("a list of names and tables, such as [\"raft\", {EXAMPLE}]"))?;
            return Ok(Sweep { name: name.to_owned(), parameters: Vec::new() });
        }
        let (names, parameters): (Vec<Entry<'_>>, _) =
            item.table(EXAMPLE)?.into_iter().partition(|entry| entry.key == "name");
        let name = names.first().ok_or_else(|| item.mistake(format!("this system has no `name`; write {EXAMPLE}")))?;
        let read_values = |parameter: &Entry<'_>| {
            let is_plain = |text: &String| !text.contains([':', '=']);
            let values: Option<Vec<String>> =
                parameter.items().iter().map(|item| item.scalar().filter(is_plain)).collect();
            let values = values.filter(|values| !values.is_empty());
            // The other keys of a study have underscores, so a parameter may have them too.
            Ok((
                parameter.key.replace('_', "-"),
                values.ok_or_else(|| parameter.unexpected("a value or a list of values"))?,
            ))
        };
        Ok(Sweep {
            name: name.text("the name of a system or the path of a config file")?.to_owned(),
            parameters: parameters.iter().map(read_values).collect::<Result<_, Mistake>>()?,
        })
    }

    fn size(&self) -> usize {
        self.parameters.iter().map(|(_, values)| values.len()).fold(1, usize::saturating_mul)
    }

    fn names(&self) -> Vec<String> {
        let mut names = vec![self.name.clone()];
        for (parameter, values) in &self.parameters {
            names = names
                .iter()
                .flat_map(|name| values.iter().map(move |value| format!("{name}:{parameter}={value}")))
                .collect();
        }
        names
    }
}
