//! Stores the flags of a matrix next to its table, so that later commands can check it and measure parts of it again.

use std::ops::Range;
use std::path::{Path, PathBuf};

use clap::{Args, FromArgMatches};
use netsplit_campaign::specification::cell::RunSize;
use netsplit_core::plan::LinkLatency;
use netsplit_core::untrusted::shell_quote;
use netsplit_learn::matrix::{Scope, describe};
use serde::{Deserialize, Serialize};

use super::check::read_text;
use super::{Arguments, MAX_SEEDS};
use crate::cli::config::config_path;
use crate::cli::{CliError, Result, ignored_flags, write_file};

pub(super) const FILE: &str = "matrix.json";

/// The flags that select what a matrix measures. An empty list selects the flag's default.
#[derive(Serialize, Deserialize)]
pub(super) struct ScopeFlags {
    /// Identifies the file as netsplit's output.
    what: String,
    seeds: u64,
    #[serde(default)]
    first_seed: u64,
    quick: bool,
    systems: Vec<String>,
    nemeses: Vec<String>,
    config: Option<String>,
    nodes: usize,
    latency: LinkLatency,
}

impl ScopeFlags {
    pub(super) fn new(arguments: &Arguments, scope: &Scope) -> ScopeFlags {
        let config = scope.cluster.as_ref().and_then(|cluster| cluster.file.clone());
        ScopeFlags { config, ..ScopeFlags::from_flags(arguments) }
    }

    fn from_flags(arguments: &Arguments) -> ScopeFlags {
        let seeds = arguments.seeds();
        ScopeFlags {
            what: "netsplit matrix".to_owned(),
            seeds: seeds.end - seeds.start,
            first_seed: seeds.start,
            quick: arguments.quick,
            systems: arguments.systems.names(),
            nemeses: arguments.nemeses.clone(),
            config: arguments.cluster.as_ref().map(|path| path.display().to_string()),
            nodes: arguments.nodes,
            latency: arguments.latency,
        }
    }

    pub(super) fn write(&self, out_dir: &Path) -> Result<()> {
        let json = serde_json::to_string_pretty(self).expect("the settings are plain data");
        write_file(&out_dir.join(FILE), &(json + "\n"))
    }

    fn seed_range(&self) -> Range<u64> {
        self.first_seed..self.first_seed.saturating_add(self.seeds)
    }

    /// Returns the command that measures a matrix with these settings.
    pub(super) fn command(&self) -> String {
        let parts = [
            Some("netsplit matrix".to_owned()),
            self.config.as_ref().map(|file| shell_quote(&Path::new(".").join(file).to_string_lossy())),
            (!self.systems.is_empty()).then(|| self.systems.join(" ")),
            Some(format!("--seeds {:?}", self.seed_range())),
            self.quick.then(|| "--quick".to_owned()),
            (!self.nemeses.is_empty()).then(|| format!("--nemeses {}", self.nemeses.join(","))),
            (self.nodes != RunSize::default().nodes).then(|| format!("--nodes {}", self.nodes)),
            (!self.latency.is_default()).then(|| format!("--latency {}", self.latency)),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }
}

/// The record of how a saved matrix was measured.
pub(super) enum SavedScope {
    Flags(ScopeFlags),
    /// Earlier releases recorded only the command in `matrix.md`.
    Command(String),
}

impl SavedScope {
    pub(super) fn read(out_dir: &Path) -> Result<SavedScope> {
        let path = out_dir.join(FILE);
        if !path.is_file() {
            return Ok(SavedScope::from_markdown(&read_text(out_dir, "matrix.md")?));
        }

        let invalid = |reason: String| {
            CliError::usage(format!("{}: {reason}; delete the file to use the command in matrix.md", path.display()))
        };
        let json = read_text(out_dir, FILE)?;
        let settings: ScopeFlags = serde_json::from_str(&json).map_err(|error| invalid(error.to_string()))?;
        if !(1..=MAX_SEEDS).contains(&settings.seeds) {
            return Err(invalid(format!("`seeds` must be from 1 to {MAX_SEEDS}")));
        }
        Ok(SavedScope::Flags(settings))
    }

    fn from_markdown(markdown: &str) -> SavedScope {
        SavedScope::Command(migrate_command(describe::parse_command(markdown).unwrap_or("netsplit matrix")))
    }

    /// Returns the command that generated the matrix.
    pub(super) fn command(&self) -> String {
        match self {
            SavedScope::Flags(settings) => settings.command(),
            SavedScope::Command(command) => command.clone(),
        }
    }

    /// Returns whether `command`, which has today's spelling, measures the same runs as the saved matrix.
    pub(super) fn is_generated_by(&self, command: &str) -> bool {
        let SavedScope::Command(saved_command) = self else { return self.command() == command };
        parse_arguments(saved_command).is_ok_and(|saved| ScopeFlags::from_flags(&saved).command() == command)
    }

    /// Returns `arguments` with the saved scope, unless the user specified a scope.
    pub(super) fn apply_to(&self, arguments: &Arguments) -> Result<Arguments> {
        let arguments = arguments.clone();
        if arguments.has_explicit_scope() {
            return Ok(arguments);
        }

        let saved_arguments = match self {
            SavedScope::Flags(settings) => Arguments {
                seeds: settings.seed_range().into(),
                quick: settings.quick,
                systems: settings.systems.clone().into(),
                nemeses: settings.nemeses.clone(),
                cluster: settings.config.as_ref().map(PathBuf::from),
                nodes: settings.nodes,
                latency: settings.latency,
                ..arguments
            },
            SavedScope::Command(command) => Arguments {
                check: arguments.check,
                jobs: arguments.jobs,
                out: arguments.out,
                ..parse_arguments(command)?
            },
        };
        saved_arguments.seeds.validate(MAX_SEEDS)?;

        // A flag with its default value does not count as a scope.
        let context = "to a matrix that was saved with another value";
        if saved_arguments.nodes != RunSize::default().nodes {
            ignored_flags::warn(&["--nodes"], context);
        }
        if !saved_arguments.latency.is_default() {
            ignored_flags::warn(&["--latency"], context);
        }
        Ok(saved_arguments)
    }
}

/// Rewrites a command from `matrix.md` that has a count of seeds, or flags in place of the positional arguments.
fn migrate_command(command: &str) -> String {
    let Some(words) = shlex::split(command) else { return command.to_owned() };

    let mut migrated = Vec::new();
    let mut previous_word = "";
    for word in &words {
        match (previous_word, word.as_str()) {
            (_, "--systems" | "--config" | "--cluster") => {}
            ("--config" | "--cluster", path) if config_path(path).is_none() => migrated.push(format!("./{path}")),
            ("--seeds", count) if !count.contains("..") => migrated.push(format!("0..{count}")),
            _ => migrated.push(word.clone()),
        }
        previous_word = word;
    }
    migrated.iter().map(|word| shell_quote(word)).collect::<Vec<_>>().join(" ")
}

fn parse_arguments(command: &str) -> Result<Arguments> {
    let invalid = |reason: &str| CliError::usage(format!("matrix.md was generated by `{command}`, which {reason}"));
    let words = shlex::split(command).ok_or_else(|| invalid("has an unmatched quote"))?;

    // Skip the program name, which precedes the subcommand.
    Arguments::augment_args(clap::Command::new("matrix"))
        .try_get_matches_from(words.into_iter().skip(1))
        .and_then(|matches| Arguments::from_arg_matches(&matches))
        .map_err(|error| invalid(&format!("is not a valid command: {}", error.kind())))?
        .with_config_apart()
}

#[cfg(test)]
mod tests {
    use netsplit_core::registry::Registry;

    use super::*;

    #[test]
    fn the_saved_command_keeps_a_quoted_path_in_one_argument() {
        let arguments = parse_arguments("netsplit matrix").unwrap();
        let path = "my project/it's.toml";
        let markdown = format!("Generated by `netsplit matrix --seeds 3 --config {}`.", shell_quote(path));
        assert_eq!(SavedScope::from_markdown(&markdown).apply_to(&arguments).unwrap().cluster, Some(path.into()));
        assert!(SavedScope::from_markdown("Generated by `netsplit matrix --config 'a`.").apply_to(&arguments).is_err());
    }

    #[test]
    fn a_stored_command_keeps_its_meaning() {
        for (stored, expected) in [
            ("--seeds 3 --quick --systems raft,crdt", "raft crdt --seeds 0..3 --quick"),
            ("--seeds 2..5 --cluster /etc/server.toml", "/etc/server.toml --seeds 2..5"),
        ] {
            let saved_scope = SavedScope::from_markdown(&format!("Generated by `netsplit matrix {stored}`."));
            assert!(saved_scope.is_generated_by(&format!("netsplit matrix {expected}")), "{stored}");
        }
    }

    #[test]
    fn the_settings_are_restored_without_the_markdown_page() {
        let command = "netsplit matrix raft crdt --seeds 2..5 --quick --nemeses crash --nodes 3 --latency 20ms";
        let settings_of =
            |arguments: Arguments| ScopeFlags::new(&arguments, &arguments.scope(&Registry::builtin()).unwrap());
        let dir = tempfile::tempdir().unwrap();
        settings_of(parse_arguments(command).unwrap()).write(dir.path()).unwrap();

        let restored = SavedScope::read(dir.path()).unwrap().apply_to(&parse_arguments("netsplit matrix").unwrap());
        assert_eq!(settings_of(restored.unwrap()).command(), command);
    }
}
