//! Finds the test commands in the project directory, or in the files that are mounted into the services.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::MAX_COMMANDS;
use crate::config_types::{ProgramCluster, TestCommand, TestCommandKind, TestCommands};
use crate::untrusted;

/// The prefix of the files and directories in a template that are not commands.
const HELPER_PREFIX: &str = "helper_";

/// The number of bytes of a script's first line that Linux reads.
const MAX_SHEBANG_BYTES: u64 = 256;

/// The files that a machine sees.
struct FileTree<'c> {
    service: Option<&'c str>,
    /// The host path of each mount, keyed by the path at which the machine sees it.
    mounts: BTreeMap<PathBuf, PathBuf>,
}

/// Fills in the commands of the config's `[test_commands]` table, if it has one. Returns a message on failure.
pub(crate) fn discover(cluster: &mut ProgramCluster) -> Result<(), String> {
    let Some(tests) = &cluster.application.test_commands else { return Ok(()) };
    if !tests.found.is_empty() {
        return Err("unknown key `found`; netsplit finds the commands in `directory`".into());
    }
    let mut found = Vec::new();
    for tree in file_trees(cluster, tests) {
        found.extend(tree.find_commands(&tests.directory)?);
    }
    let TestCommands { directory, .. } = tests;
    if found.is_empty() && directory.starts_with('/') {
        return Err(format!(
            "no service has test commands in {directory}; copy or mount them there, or set `directory` to their path \
             relative to the config file"
        ));
    }
    let templates: BTreeSet<&str> = found.iter().map(|command| &*command.template).collect();
    let has_operation = |template: &str| found.iter().any(|c| c.template == template && c.kind.is_operation());
    if let Some(template) =
        templates.iter().find(|template| !has_operation(template)).or(found.is_empty().then_some(&""))
    {
        return Err(format!(
            "{} has nothing to run; add a file whose name starts with `parallel_driver_`, `serial_driver_`, \
             `singleton_driver_` or `anytime_`",
            join(directory, template)
        ));
    }
    if found.len() > MAX_COMMANDS {
        return Err(format!("there are more than {MAX_COMMANDS} test commands"));
    }
    make_names_unique(&mut found);
    cluster.application.test_commands.as_mut().expect("the table was read above").found = found;
    Ok(())
}

/// Returns the machines on which the directory of `tests` may exist.
fn file_trees<'c>(cluster: &'c ProgramCluster, tests: &'c TestCommands) -> Vec<FileTree<'c>> {
    let project_dir = cluster.config_dir();
    if !tests.directory.starts_with('/') {
        let mounts = BTreeMap::from([(PathBuf::from(&tests.directory), project_dir.join(&tests.directory))]);
        return vec![FileTree { service: tests.service.as_deref(), mounts }];
    }
    let selected_name = tests.service.as_deref().and_then(|host| cluster.find_service(host)).map(|info| info.name);
    let mut trees = Vec::new();
    for (name, service) in &cluster.application.services {
        // Several services often share an image, and a one-shot job is gone before the commands start.
        let is_job = cluster.find_service(name).is_some_and(|info| info.is_job);
        if !is_job && selected_name.as_ref().is_none_or(|selected_name| selected_name == name) {
            let mounts = service.mounts.iter().map(|(target, source)| (target.into(), project_dir.join(source)));
            trees.push(FileTree { service: Some(name), mounts: mounts.collect() });
        }
    }
    trees
}

/// Adds the template and then the service to the names that several commands share.
fn make_names_unique(commands: &mut [TestCommand]) {
    let extensions: [fn(&TestCommand) -> String; 2] = [
        |command| join(&command.template, &command.name),
        |command| format!("{}@{}", command.name, command.service.as_deref().unwrap_or_default()),
    ];
    for extend in extensions {
        let is_shared = |command: &TestCommand| commands.iter().filter(|other| other.name == command.name).count() > 1;
        let new_names: Vec<_> = commands.iter().map(|command| is_shared(command).then(|| extend(command))).collect();
        for (command, name) in commands.iter_mut().zip(new_names) {
            command.name = name.unwrap_or_else(|| command.name.clone());
        }
    }
}

/// Joins two parts of a path with a slash. Either part may be empty.
fn join(directory: &str, name: &str) -> String {
    if directory.is_empty() || name.is_empty() {
        return format!("{directory}{name}");
    }
    format!("{}/{name}", directory.trim_end_matches('/'))
}

impl FileTree<'_> {
    /// Returns the commands directly in `directory`, or else the commands of the templates in its subdirectories.
    fn find_commands(&self, directory: &str) -> Result<Vec<TestCommand>, String> {
        let names = self.list(directory)?;
        if names.iter().any(|name| self.command_kind(directory, name).is_some()) {
            return self.read_template(directory, "");
        }
        let mut commands = Vec::new();
        for name in names.iter().filter(|name| !self.is_file(&join(directory, name))) {
            commands.extend(self.read_template(&join(directory, name), name)?);
        }
        Ok(commands)
    }

    fn read_template(&self, directory: &str, template: &str) -> Result<Vec<TestCommand>, String> {
        let mut commands = Vec::new();
        for name in self.list(directory)? {
            let path = join(directory, &name);
            let Some(host_path) = self.host_path(&path).filter(|host_path| host_path.is_file()) else { continue };
            let interpreter = read_interpreter(&host_path).map_err(|error| format!("cannot read {path}: {error}"))?;
            match (TestCommandKind::from_file_name(&name), interpreter) {
                (Some(kind), Some(interpreter)) => {
                    let (template, service) = (template.to_owned(), self.service.map(str::to_owned));
                    commands.push(TestCommand { name, kind, template, service, interpreter, path });
                }
                (Some(_), None) => {
                    return Err(format!(
                        "{path} is neither a compiled program nor a script; start it with a line such as `#!/bin/sh`, \
                         or add the prefix `{HELPER_PREFIX}` to its name"
                    ));
                }
                // This is probably a misspelled prefix, and the command would never run.
                (None, Some(_)) => {
                    let prefixes = TestCommandKind::PREFIXES.map(|(prefix, _)| prefix).join(", ");
                    return Err(format!(
                        "{path} is a program without a known prefix; start its name with {prefixes} or {HELPER_PREFIX}"
                    ));
                }
                (None, None) => {}
            }
        }
        Ok(commands)
    }

    fn command_kind(&self, directory: &str, name: &str) -> Option<TestCommandKind> {
        TestCommandKind::from_file_name(name).filter(|_| self.is_file(&join(directory, name)))
    }

    fn is_file(&self, path: &str) -> bool {
        self.host_path(path).is_some_and(|host_path| host_path.is_file())
    }

    /// Returns the location of a path on the host. The innermost mount that has the path takes precedence.
    fn host_path(&self, path: &str) -> Option<PathBuf> {
        let in_mount = |(target, source): (&PathBuf, &PathBuf)| {
            let rest = Path::new(path).strip_prefix(target).ok()?;
            Some(source.components().chain(rest.components()).collect::<PathBuf>()).filter(|path| path.exists())
        };
        self.mounts.iter().rev().find_map(in_mount)
    }

    /// Returns the sorted names in a directory, without helpers and hidden files.
    fn list(&self, directory: &str) -> Result<BTreeSet<String>, String> {
        let mount_points = self.mounts.keys().filter_map(|target| target.strip_prefix(directory).ok()?.iter().next());
        let mut names: BTreeSet<String> = mount_points.map(|name| name.to_string_lossy().into_owned()).collect();
        if let Some(host_path) = self.host_path(directory) {
            let read_error = |error: io::Error| format!("cannot read the directory {directory}: {error}");
            for entry in host_path.read_dir().map_err(read_error)? {
                names.insert(entry.map_err(read_error)?.file_name().to_string_lossy().into_owned());
            }
        } else if !directory.starts_with('/') {
            return Err(format!("the directory {directory} does not exist; the path is relative to the config file"));
        }
        names.retain(|name| !name.starts_with(HELPER_PREFIX) && !name.starts_with('.'));
        Ok(names)
    }
}

/// Returns the interpreter of a script with its argument, an empty list for a compiled program, or `None` for any other
/// file.
///
/// netsplit starts the interpreter itself, because many projects make their scripts executable only in the Dockerfile.
fn read_interpreter(path: &Path) -> io::Result<Option<Vec<String>>> {
    let mut first_bytes = Vec::new();
    untrusted::open(path)?.take(MAX_SHEBANG_BYTES).read_to_end(&mut first_bytes)?;
    if first_bytes.starts_with(b"\x7fELF") {
        return Ok(Some(Vec::new()));
    }
    let text = String::from_utf8_lossy(&first_bytes);
    let line = text.strip_prefix("#!").and_then(|rest| rest.lines().next()).map(str::trim);
    // As in Linux, everything after the interpreter is one argument.
    let split_line = |line: &str| line.splitn(2, [' ', '\t']).map(|word| word.trim().to_owned()).collect();
    Ok(line.filter(|line| !line.is_empty()).map(split_line))
}
