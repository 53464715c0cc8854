//! `inotify`: programs learn of new and changed files, in the order in which these came.

use std::fs;
use std::os::unix::fs::MetadataExt;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};

/// An event: the watch, what happened, a number, and how long the name is that follows.
const EVENT_BYTES: usize = 16;

impl Engine {
    /// A program wants to know what happens to a file.
    pub(super) fn watch_file(&mut self, call: &Call) -> Result<Action, Fault> {
        let translated = self.translate_paths(call)?;
        if let [Some(file), _] = &translated.files
            && let Ok(found) = file.path().symlink_metadata()
            && !found.is_dir()
        {
            self.node(call).disk.watched.insert(found.ino());
        }
        Ok(translated.action())
    }
}

/// Whether this descriptor tells of files.
pub(crate) fn tells_of_files(call: &Call, number: i32) -> bool {
    let link = fs::read_link(format!("/proc/{}/fd/{number}", call.tid));
    link.is_ok_and(|link| link.as_os_str() == "anon_inode:inotify")
}

/// A program read events. The number that joins the two of a renamed file counts those of the whole machine.
pub(crate) fn told_of_files(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    let Ok(count) = usize::try_from(result) else { return Ok(result) };
    let mut events = call.memory().bytes(call.args[1], count)?;
    let mut at = 0;
    while let Some(event) = events.get_mut(at..at + EVENT_BYTES) {
        let half = |place: usize| u32::from_le_bytes(event[place..place + 4].try_into().expect("4 bytes"));
        let (number, length) = (half(8), half(12));
        if number != 0 {
            event[8..12].copy_from_slice(&engine.node(call).disk.renames.shown(number).to_le_bytes());
        }
        at += EVENT_BYTES + length as usize;
    }
    call.memory().write(call.args[1], &events)?;
    Ok(result)
}

/// The numbers of renamed files, as programs see them.
#[derive(Debug, Default)]
pub(crate) struct Renames {
    last: u32,
    real: u32,
}

impl Renames {
    /// The two events of one file follow one another.
    fn shown(&mut self, real: u32) -> u32 {
        if self.real != real {
            (self.last, self.real) = (self.last + 1, real);
        }
        self.last
    }
}
