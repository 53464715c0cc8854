//! Describes a cluster as a system under test: its name, its consistency guarantee and the faults that it tolerates.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_runtime::system::description::SystemDescription;
use netsplit_runtime::system::{BASELINE_FAULTS, Claim, System};

use crate::application::faults::implied_families;
use crate::config_types::{ProgramCluster, Template};
use crate::maelstrom::Maelstrom;
use crate::maelstrom::options::TOLERATED_FAMILIES;

/// A cache of the `System` for each cluster that this process has seen, keyed by name and guarantees.
///
/// A `System` is leaked to get a `'static` lifetime, and a search runs thousands of plans for one cluster. The cache
/// ensures that each `System` is created only once.
static SYSTEM_CACHE: Mutex<BTreeMap<(String, String), &'static System>> = Mutex::new(BTreeMap::new());

impl ProgramCluster {
    /// Returns the cluster's name for reports. The default is the file stem of the first `{here}/` file in the command,
    /// or the file stem of the program if the command has no such file. Without a command, the default is the name of
    /// the service that receives client requests.
    pub(crate) fn display_name(&self) -> String {
        let first_user_file = || self.command.iter().find_map(|word| word.as_str().strip_prefix("{here}/"));
        let program_path = || first_user_file().or(self.command.first().map(Template::as_str)).unwrap_or_default();
        let program_stem = || Path::new(program_path()).file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let main_service = || self.client_service().filter(|_| !self.has_command_nodes()).map(str::to_owned);
        let name = self.name.clone().or_else(main_service).unwrap_or_else(program_stem);
        let sanitized_name: String =
            name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(64).collect();
        if sanitized_name.is_empty() { "cluster".into() } else { sanitized_name }
    }

    /// Returns the `System` that describes this cluster. The result is cached.
    pub fn system(&self) -> &'static System {
        let maelstrom_level = self.maelstrom.as_ref().map(Maelstrom::consistency_level);
        let workload_names: Vec<&str> = self.workloads().iter().map(|workload| workload.name).collect();
        let cache_key = format!(
            "{:?} {:?} {} {maelstrom_level:?} {workload_names:?} {} {}",
            self.promises,
            self.tolerates,
            self.real_time,
            self.file.is_none(),
            self.leader.is_some()
        );
        let mut systems = SYSTEM_CACHE.lock().unwrap_or_else(PoisonError::into_inner);
        systems
            .entry((self.display_name(), cache_key))
            .or_insert_with_key(|(name, _)| Box::leak(Box::new(self.build_system(name))))
    }

    /// Builds the `System` for this cluster. This leaks memory, so the result must be cached.
    fn build_system(&self, name: &str) -> System {
        let tolerated_faults: Vec<&str> = match &self.tolerates {
            None if self.maelstrom.is_some() => TOLERATED_FAMILIES.to_vec(),
            None => BASELINE_FAULTS.to_vec(),
            Some(families) => families.iter().map(|family| &*family.clone().leak()).chain(["none"]).collect(),
        };
        let implied_faults = if self.maelstrom.is_some() {
            Vec::new()
        } else {
            implied_families(&tolerated_faults, self.tolerates.is_none())
        };
        let tolerated_faults = [tolerated_faults, implied_faults].concat();
        // Every program must tolerate interleaving faults, because a program cannot control how the kernel schedules
        // its threads.
        let tolerated_faults = tolerated_faults.into_iter().chain(INTERLEAVE.families.iter().copied());
        let tolerated_faults: &[&str] =
            tolerated_faults.filter(|family| self.supports_fault_family(family)).collect::<Vec<_>>().leak();
        let built_in_server = self.built_in_server();
        let consistency_level = self.maelstrom.as_ref().map_or(self.promises, Maelstrom::consistency_level);
        let claim = Claim { level: consistency_level, under: tolerated_faults, weakened: false };
        let default_description = match &self.maelstrom {
            Some(_) => "a program that implements the Maelstrom protocol",
            None => "unmodified programs, described by a config file",
        };
        System {
            about: built_in_server.map_or(default_description, |config| config.about),
            gives_up: built_in_server
                .map_or("any guarantee that the config file does not claim", |config| config.gives_up),
            story: built_in_server.map_or(SystemDescription::NONE, |config| config.story),
            offers: self.workloads().iter().flat_map(|workload| workload.needs).copied().collect::<Vec<_>>().leak(),
            leads: self.leader.is_some(),
            claims: vec![claim].leak(),
            ..System::new(name.to_owned().leak(), |_| {
                Box::pin(async { Err("its nodes are programs, which only a cluster's file can start".into()) })
            })
        }
    }
}
