//! Finds the local program that runs the command of a container.
//!
//! The command was written for an image, so it can name a program at a path that exists only in that image. Such a
//! program is replaced with the local program of the same name.

use std::io::{BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};

use crate::compose::paths::{file_name, join_in_container};
use crate::compose::{BuildOutput, Container};

use crate::application::services::PACKAGE_BIN_DIRS;
use crate::config_types::find_installed_program;
use crate::executable::is_executable;
use crate::untrusted;

/// The directories on the `PATH` of a container if its Dockerfile does not change the variable.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The programs that only start another program and forward signals to it. A node does not need them.
const INIT_PROGRAMS: [&str; 4] = ["tini", "tini-static", "dumb-init", "catatonit"];

/// The programs whose subcommand `run` starts a program of the project's virtualenv. A node finds that program itself.
const PACKAGE_RUNNERS: [&str; 4] = ["pdm", "pipenv", "poetry", "uv"];

/// The images that provide a language or an operating system instead of an application, each with its main program.
const RUNTIME_IMAGES: [(&str, &str); 20] = [
    ("alpine", "sh"),
    ("amazoncorretto", "java"),
    ("bun", "bun"),
    ("busybox", "sh"),
    ("debian", "sh"),
    ("deno", "deno"),
    ("eclipse-temurin", "java"),
    ("elixir", "elixir"),
    ("golang", "go"),
    ("gradle", "java"),
    ("maven", "java"),
    ("node", "node"),
    ("openjdk", "java"),
    ("perl", "perl"),
    ("php", "php"),
    ("python", "python3"),
    ("ruby", "ruby"),
    ("rust", "cargo"),
    ("ubuntu", "sh"),
    ("uv", "python3"),
];

/// The prefixes of the names of Google's distroless images, each with the entrypoint of those images.
const DISTROLESS_ENTRYPOINTS: [(&str, &[&str]); 3] =
    [("nodejs", &["node"]), ("python3", &["python3"]), ("java", &["java", "-jar"])];

/// The maximum length of a script's `#!` line on Linux, in bytes.
const MAX_INTERPRETER_LINE_BYTES: u64 = 256;

/// The program that runs a service on this machine.
#[derive(Debug)]
#[non_exhaustive]
pub struct LocalProgram {
    /// The path of the program. For a script that the project defines inline, this is its path on the node.
    pub path: PathBuf,
    /// The image that the service is based on.
    pub base_image: String,
    /// The interpreter that replaces the one in the base image, such as `python3`.
    pub interpreter: Option<PathBuf>,
}

/// The reason why a command cannot run.
pub(super) struct MissingProgram {
    /// The first word of the command, or `None` if there is no command.
    pub(super) program: Option<String>,
    /// The local path at which the program is expected, if the Docker build creates the program.
    pub(super) build_output: Option<PathBuf>,
    /// The local directory of the Go package that the program is compiled from, if that is known.
    pub(super) go_package: Option<PathBuf>,
    /// Whether the base image provides only a language or an operating system.
    pub(super) is_runtime_image: bool,
}

pub(super) struct ProgramFinder<'a> {
    pub(super) container: &'a Container,
    pub(super) config_dir: &'a Path,
}

impl ProgramFinder<'_> {
    /// Returns the command line that starts the container's program on a node.
    pub(super) fn resolve_command(&self) -> Result<(Vec<String>, LocalProgram), MissingProgram> {
        let runtime = self.runtime();
        let mut words = self.command_line();
        let Some(path) = self.resolve(&mut words) else {
            let build_output = words.first().and_then(|program| self.expected_build_output(program));
            return Err(MissingProgram {
                program: words.first().cloned(),
                build_output,
                go_package: words.first().and_then(|program| self.find_missing_output(program)?.go_package.clone()),
                is_runtime_image: runtime.is_some(),
            });
        };
        let interpreter =
            runtime.filter(|name| !["sh", "go", "cargo"].contains(name)).and_then(|name| self.find_installed(name));
        Ok((words, LocalProgram { path, base_image: self.container.base_image.clone(), interpreter }))
    }

    /// Returns the main program of the base image, if that image provides only a language or an operating system.
    pub(super) fn runtime(&self) -> Option<&'static str> {
        RUNTIME_IMAGES.iter().find(|(name, _)| *name == self.image_name()).map(|(_, program)| *program)
    }

    /// Adapts a command to this machine, and leaves it unchanged if its program is not found.
    pub(super) fn adapt(&self, command: Option<Vec<String>>) -> Option<Vec<String>> {
        let mut command = command?;
        self.resolve(&mut command);
        Some(command)
    }

    /// Returns the name of the base image without its registry, its tag and its digest.
    fn image_name(&self) -> &str {
        file_name(&self.container.base_image).split([':', '@']).next().unwrap_or_default()
    }

    /// Returns the entrypoint followed by the command, including the entrypoints of well-known base images.
    fn command_line(&self) -> Vec<String> {
        let container = &self.container;
        let mut words: Vec<String> = container.entrypoint.iter().chain(&container.command).flatten().cloned().collect();
        let Some(first_word) = words.first().cloned() else { return words };
        let is_found = self.resolve(&mut words.clone()).is_some();
        if INIT_PROGRAMS.contains(&file_name(&first_word)) {
            let option_count = words[1..].iter().take_while(|word| word.starts_with('-')).count();
            words.drain(..=words.iter().take(4).position(|word| word == "--").unwrap_or(option_count));
        } else if ["docker-entrypoint.sh", "docker-php-entrypoint"].contains(&file_name(&first_word)) && !is_found {
            words.remove(0);
        } else if PACKAGE_RUNNERS.contains(&file_name(&first_word))
            && !is_found
            && words.get(1).is_some_and(|word| word == "run")
        {
            let option_count = words[2..].iter().take_while(|word| word.starts_with('-')).count();
            words.drain(..2 + option_count);
        } else if container.entrypoint.is_none() {
            let is_script =
                Path::new(&first_word).extension().is_some_and(|end| ["js", "mjs", "cjs"].iter().any(|js| end == *js));
            let distroless = DISTROLESS_ENTRYPOINTS.iter().find(|(prefix, _)| self.image_name().starts_with(prefix));
            let entrypoint = match distroless {
                Some((_, entrypoint)) if container.base_image.contains("distroless/") && (is_script || !is_found) => {
                    *entrypoint
                }
                _ if self.image_name() == "node" && (is_script || first_word.starts_with('-')) => &["node"],
                _ => &[],
            };
            words.splice(..0, entrypoint.iter().map(|word| (*word).to_owned()));
        }
        words
    }

    /// Returns the paths in the container at which Docker looks for `program`.
    fn container_paths(&self, program: &str) -> Vec<String> {
        let working_dir = self.container.working_dir.as_deref().unwrap_or("/");
        if program.contains('/') {
            return vec![join_in_container(working_dir, program)];
        }
        let own_path = self.container.environment.get("PATH").map_or("", String::as_str);
        let directories = own_path.split(':').chain(DEFAULT_PATH.split(':')).filter(|directory| !directory.is_empty());
        directories.map(|directory| join_in_container(working_dir, &format!("{directory}/{program}"))).collect()
    }

    /// Rewrites the start of `words` so that the command runs on this machine, and returns the path of the program.
    fn resolve(&self, words: &mut Vec<String>) -> Option<PathBuf> {
        let program = words.first()?.clone();
        for path in self.container_paths(&program) {
            if self.container.files.contains_key(&path) {
                return Some(path.into());
            }
            if let Some(local_path) = self.container.mounts.resolve(&path).filter(|local_path| local_path.is_file()) {
                // A Dockerfile often makes a script executable with `RUN chmod +x`.
                if !is_executable(&local_path) {
                    words.splice(..1, read_interpreter(&local_path)?.into_iter().chain([path]));
                }
                return Some(local_path);
            }
        }
        let (name, is_absolute) = (file_name(&program), program.starts_with('/'));
        // Images install their interpreter in `/usr/local`, but the project's virtualenv must take precedence.
        if is_absolute && !program.starts_with("/usr/local/") && Path::new(&program).is_file() {
            return Some(program.into());
        }
        let is_in_bin_dir = |(directory, _): (&str, &str)| {
            (is_absolute && file_name(directory).ends_with("bin"))
                || file_name(directory) == ".bin"
                || directory.ends_with("venv/bin")
        };
        let is_built_program = self
            .container_paths(&program)
            .iter()
            .any(|path| self.container.missing_outputs.get(path).is_some_and(|output| output.local_path.is_some()));
        if is_built_program || !program.rsplit_once('/').is_none_or(is_in_bin_dir) {
            return None;
        }
        // A node provides `python` if this machine has only `python3`.
        let local_path =
            self.find_installed(name).or_else(|| self.find_installed("python3").filter(|_| name == "python"))?;
        name.clone_into(&mut words[0]);
        Some(local_path)
    }

    /// Searches the project's packages, the active virtualenv and the `PATH`, in the same order as a node does.
    fn find_installed(&self, name: &str) -> Option<PathBuf> {
        let working_dir = self.container.mounts.resolve(self.container.working_dir.as_deref().unwrap_or("/"));
        let ancestors = || working_dir.iter().flat_map(|path| path.ancestors());
        // The config file can be in a subdirectory of the project.
        let root = ancestors().find(|path| self.config_dir.starts_with(path)).filter(|path| *path != self.config_dir);
        let packages = ancestors().take_while(|path| !self.config_dir.starts_with(path)).chain(root);
        let bin_dirs = |package: &Path| PACKAGE_BIN_DIRS.map(|directory| package.join(directory));
        let virtualenv = std::env::var_os("VIRTUAL_ENV").map(|directory| Path::new(&directory).join("bin"));
        let directories = packages.flat_map(bin_dirs).chain(virtualenv).chain(bin_dirs(self.config_dir));
        directories
            .map(|directory| directory.join(name))
            .find(|path| path.is_file())
            .or_else(|| find_installed_program(name))
    }

    /// Returns the local path at which the user can provide a program that the Docker build creates.
    fn expected_build_output(&self, program: &str) -> Option<PathBuf> {
        match self.find_missing_output(program) {
            Some(output) => output.local_path.clone(),
            None => {
                self.container.mounts.resolve(self.container_paths(program).first().filter(|_| program.contains('/'))?)
            }
        }
    }

    fn find_missing_output(&self, program: &str) -> Option<&BuildOutput> {
        self.container_paths(program).iter().find_map(|path| self.container.missing_outputs.get(path))
    }
}

/// Returns the interpreter in the `#!` line of a script, and its argument if there is one.
fn read_interpreter(script: &Path) -> Option<Vec<String>> {
    let mut line = String::new();
    BufReader::new(untrusted::open(script).ok()?.take(MAX_INTERPRETER_LINE_BYTES)).read_line(&mut line).ok()?;
    Some(line.strip_prefix("#!")?.trim().splitn(2, ' ').map(|word| word.trim().to_owned()).collect())
}
