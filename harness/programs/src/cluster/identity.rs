//! Hashes the programs and files that a config file names, so that a replay can tell whether they have changed.

use std::path::Path;

use super::{ClusterView, Programs, digest, entries, installed};

impl ClusterView<'_> {
    /// Its programs as they are here; what is not here is left out.
    pub(crate) fn identity(&self) -> Programs {
        let here = self.here().display().to_string();
        let files = self.all_commands().flat_map(|command| {
            command.iter().enumerate().filter_map(|(at, word)| {
                let word = word.as_str();
                let path = match word.strip_prefix("{here}/") {
                    Some(name) => Path::new(&here).join(name),
                    None if at == 0 => self.managed(word).or_else(|| installed(word))?,
                    None => return None,
                };
                Some((word.replace("{here}/", ""), digest(&path).ok()?))
            })
        });
        // What can't be read is missing here, and ends the run with its reason.
        let copied = self.copy.iter().flat_map(|name| entries(Path::new(&here), name).unwrap_or_default());
        let copied =
            copied.filter_map(|name| Some((name.to_str()?.to_owned(), digest(&Path::new(&here).join(name)).ok()?)));
        files.chain(copied).collect()
    }
}
