//! A cluster as a system under test: its name, and what it promises under which faults.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_runtime::system::story::Story;
use netsplit_runtime::system::{Claim, MINIMUM, System};

use super::ClusterView;
use super::template::Template;
use crate::maelstrom::Maelstrom;
use crate::maelstrom::options::TOLERATED;

/// The systems of all clusters that this process has seen. A system is for ever, and a search runs thousands of plans of one
/// cluster: each is made once.
static SYSTEMS: Mutex<BTreeMap<(String, String), &'static System>> = Mutex::new(BTreeMap::new());

impl ClusterView<'_> {
    /// What reports call it: the first file of the user's own in its command, else its program.
    pub(crate) fn shown_name(&self) -> String {
        let own = || self.command.iter().find_map(|word| word.as_str().strip_prefix("{here}/"));
        let program = || own().or(self.command.first().map(Template::as_str)).unwrap_or_default();
        let stem = || Path::new(program()).file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let name = self.name.clone().unwrap_or_else(stem);
        let plain: String = name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(64).collect();
        if plain.is_empty() { "cluster".into() } else { plain }
    }

    /// The system under test.
    pub(crate) fn system(&self) -> &'static System {
        let speech = self.maelstrom.as_ref().map(Maelstrom::level);
        let does: Vec<&str> = self.workloads().iter().map(|workload| workload.name).collect();
        let promise = format!(
            "{:?} {:?} {} {speech:?} {does:?} {} {}",
            self.promises,
            self.tolerates,
            self.real_time,
            self.file.is_none(),
            self.leader.is_some()
        );
        let mut systems = SYSTEMS.lock().unwrap_or_else(PoisonError::into_inner);
        systems.entry((self.shown_name(), promise)).or_insert_with_key(|(name, _)| Box::leak(Box::new(self.made(name))))
    }

    fn made(&self, name: &str) -> System {
        let under: Vec<&str> = match &self.tolerates {
            None if self.maelstrom.is_some() => TOLERATED.to_vec(),
            None => MINIMUM.to_vec(),
            Some(families) => families.iter().map(|family| &*family.clone().leak()).chain(["none"]).collect(),
        };
        // No program can choose the order in which a kernel runs its threads.
        let under = under.into_iter().chain(INTERLEAVE.families.iter().copied());
        let under: &[&str] = under.filter(|family| self.can_have(family)).collect::<Vec<_>>().leak();
        let ready_made = self.ready_made();
        let level = self.maelstrom.as_ref().map_or(self.promises.level(), Maelstrom::level);
        let claim = Claim { level, under, weakened: false };
        let about = match &self.maelstrom {
            Some(_) => "a program that implements the Maelstrom protocol",
            None => "unmodified programs, described by a config file",
        };
        System {
            about: ready_made.map_or(about, |one| one.about),
            gives_up: ready_made.map_or("not specified in the config file", |one| one.gives_up),
            story: ready_made.map_or(Story::NONE, |one| one.story),
            offers: self.workloads().iter().flat_map(|workload| workload.needs).copied().collect::<Vec<_>>().leak(),
            leads: self.leader.is_some(),
            claims: vec![claim].leak(),
            ..System::new(name.to_owned().leak(), |_| {
                Box::pin(async { Err("its nodes are programs, which only a cluster's file can start".into()) })
            })
        }
    }
}
