//! Reads the systems of a study, and expands each sweep into one name for every combination of its values.

use netsplit_core::system_name::SystemName;
use netsplit_core::untrusted;

use super::entry::{Entry, Mistake};

/// The most designs of one study. A design takes several seconds of CPU time.
const MAX_SYSTEMS: usize = 200;

const MAX_LABEL_CHARS: usize = 60;

const EXAMPLE: &str = "{ name = \"quorum\", r = [1, 2] }";

/// One design of a study.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedSystem {
    /// The name or the config file, with any parameters, as the command line takes it.
    pub name: String,
    /// The heading that the study gives the design.
    pub label: Option<String>,
    /// The line of the study that lists the design.
    pub line: usize,
}

/// A system with the values of each of its parameters.
struct Sweep {
    name: String,
    label: Option<String>,
    parameters: Vec<(String, Vec<String>)>,
}

pub(super) fn read(systems: &Entry<'_>) -> Result<Vec<ListedSystem>, Mistake> {
    let items = systems.items();
    let sweeps: Vec<Sweep> = items.iter().map(Sweep::read).collect::<Result<_, _>>()?;
    if sweeps.is_empty() {
        return Err(systems.mistake("`systems` is empty; list a design, or remove the key"));
    }
    check_size(&sweeps).map_err(|message| systems.mistake(message))?;
    Ok(items.iter().zip(&sweeps).flat_map(|(item, sweep)| sweep.expand(item.line())).collect())
}

/// Returns one name for every combination of the values in a name such as `quorum:r=1,2:w=3`.
pub fn expand_lists(name: &str) -> Result<Vec<String>, String> {
    let parts = SystemName::parse(name);
    let to_list = |assignment: &str| {
        let (parameter, values) = assignment.split_once('=')?;
        Some((parameter.to_owned(), values.split(',').map(str::to_owned).collect()))
    };
    let Some(parameters) =
        parts.assignments().into_iter().map(to_list).collect::<Option<_>>().filter(|_| name.contains(','))
    else {
        return Ok(vec![name.to_owned()]);
    };

    let sweeps = [Sweep { name: parts.base.to_owned(), label: None, parameters }];
    check_size(&sweeps)?;
    Ok(sweeps[0].expand(0).into_iter().map(|system| system.name).collect())
}

fn check_size(sweeps: &[Sweep]) -> Result<(), String> {
    match sweeps.iter().map(Sweep::size).fold(0, usize::saturating_add) {
        ..=MAX_SYSTEMS => Ok(()),
        size => Err(format!("there are {size} designs, and the limit is {MAX_SYSTEMS}; list fewer values")),
    }
}

impl Sweep {
    fn read(item: &Entry<'_>) -> Result<Sweep, Mistake> {
        if !item.is_table() {
            let name = item.text(&format!("a list of names and tables, such as [\"raft\", {EXAMPLE}]"))?;
            return Ok(Sweep { name: name.to_owned(), label: None, parameters: Vec::new() });
        }
        let entries = item.table(EXAMPLE)?;
        let find = |key: &str| entries.iter().find(|entry| entry.key == key);
        let parameters = entries.iter().filter(|entry| !["name", "label"].contains(&entry.key));
        let name = find("name").ok_or_else(|| item.mistake(format!("this system has no `name`; write {EXAMPLE}")))?;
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
            label: find("label").map(read_label).transpose()?,
            parameters: parameters.map(read_values).collect::<Result<_, Mistake>>()?,
        })
    }

    fn size(&self) -> usize {
        self.parameters.iter().map(|(_, values)| values.len()).fold(1, usize::saturating_mul)
    }

    /// Returns every combination of the values. A label gains the parameters that have several values.
    fn expand(&self, line: usize) -> Vec<ListedSystem> {
        let mut systems = vec![ListedSystem { name: self.name.clone(), label: self.label.clone(), line }];
        for (parameter, values) in &self.parameters {
            let with_value = |system: &ListedSystem, value: &String| {
                let suffix = if values.len() > 1 { format!(" {parameter}={value}") } else { String::new() };
                ListedSystem {
                    name: format!("{}:{parameter}={value}", system.name),
                    label: system.label.clone().map(|label| label + &suffix),
                    line,
                }
            };
            systems = systems.iter().flat_map(|system| values.iter().map(|value| with_value(system, value))).collect();
        }
        systems
    }
}

fn read_label(entry: &Entry<'_>) -> Result<String, Mistake> {
    let expected = format!("one line of 1 to {MAX_LABEL_CHARS} characters, without backticks");
    let label = entry.text(&expected)?.trim();
    let is_printable =
        untrusted::sanitize(label, usize::MAX) == label && !label.contains(|c: char| c.is_control() || c == '`');
    if !is_printable || !(1..=MAX_LABEL_CHARS).contains(&label.chars().count()) {
        return Err(entry.unexpected(&expected));
    }
    Ok(label.to_owned())
}
