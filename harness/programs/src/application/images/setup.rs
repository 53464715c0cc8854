//! The steps that all images share while they complete a service.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use super::command_line::{self, ENTRY_SCRIPT};
use super::{ImageError, Reference, SCRIPT_DIR};
use crate::config_types::{Port, Service};
use crate::untrusted::{self, shell_quote};

/// The maximum size of a secret or a config file that is read to find the server's settings.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The paths at which the official images have their entry script.
const ENTRY_SCRIPT_PATHS: [&str; 2] = ["/usr/local/bin/docker-entrypoint.sh", "/docker-entrypoint.sh"];

/// A service that is being completed.
pub(super) struct Setup<'a> {
    pub(super) service: &'a mut Service,
    pub(super) reference: Reference<'a>,
    project_dir: &'a Path,
    /// The server's arguments, or `None` if the service only uses the image's client tools.
    server_arguments: Option<Vec<String>>,
    has_custom_entrypoint: bool,
    /// The assignments at the start of the entry script.
    script_variables: String,
    warnings: Vec<String>,
}

impl<'a> Setup<'a> {
    pub(super) fn new(
        service: &'a mut Service,
        reference: Reference<'a>,
        entrypoint: Option<&[String]>,
        project_dir: &'a Path,
    ) -> Setup<'a> {
        // Bitnami's images start their servers with scripts such as `/opt/bitnami/scripts/redis/run.sh`.
        if reference.is_bitnami && service.command.first().is_some_and(|program| program.ends_with("/run.sh")) {
            service.command.remove(0);
        }
        let find = |command: &[String]| command_line::server_arguments(reference.image, command, &service.environment);
        let server_arguments = match entrypoint {
            None => find(&service.command),
            // A custom entry script usually ends by running its arguments.
            Some(entrypoint) => find(&[entrypoint, &service.command].concat())
                .or_else(|| find(&service.command).filter(|_| !service.ports.is_empty())),
        };
        let has_custom_entrypoint = entrypoint.is_some();
        let mut setup = Setup {
            service,
            reference,
            project_dir,
            server_arguments,
            has_custom_entrypoint,
            script_variables: String::new(),
            warnings: Vec::new(),
        };
        setup.remove_data_mounts();
        if reference.is_bitnami {
            setup.translate_bitnami_variables();
        }
        setup
    }

    /// Returns whether the service runs the image's server.
    pub(super) fn is_server(&self) -> bool {
        self.server_arguments.is_some()
    }

    /// Returns whether the entry script starts the server and therefore initializes its data. A custom entrypoint or a
    /// shell script may get the data elsewhere, for example from a primary.
    pub(super) fn runs_entry_script(&self) -> bool {
        !self.has_custom_entrypoint && command_line::starts_server(self.reference.image, &self.service.command)
    }

    /// Returns the server's arguments.
    pub(super) fn arguments(&self) -> &[String] {
        self.server_arguments.as_deref().unwrap_or_default()
    }

    /// Appends arguments to the server's command, unless a custom entrypoint or a shell script starts the server.
    pub(super) fn add_arguments(&mut self, arguments: &[&str]) {
        if self.runs_entry_script() {
            for list in [&mut self.service.command].into_iter().chain(&mut self.server_arguments) {
                list.extend(arguments.iter().map(|&argument| argument.to_owned()));
            }
        }
    }

    /// Returns the value of the server's last option that has one of `names`.
    pub(super) fn option(&self, names: &[&str]) -> Option<String> {
        command_line::option_value(self.arguments(), names).map(str::to_owned)
    }

    /// Returns the value of an environment variable, unless it is empty.
    pub(super) fn variable(&self, name: &str) -> Option<String> {
        self.service.environment.get(name).filter(|value| !value.is_empty()).cloned()
    }

    /// Returns the value of the variable `name`, or the contents of the file that `NAME_FILE` names.
    pub(super) fn secret(&self, name: &str) -> Result<Option<String>, ImageError> {
        match (self.variable(name), self.variable(&format!("{name}_FILE"))) {
            (value, None) => Ok(value),
            (Some(_), Some(_)) => Err(ImageError::ConflictingVariables(name.to_owned())),
            (None, Some(path)) => match self.read_file(&path) {
                Some(text) => Ok(Some(text.trim_end_matches('\n').to_owned()).filter(|text| !text.is_empty())),
                None => Err(ImageError::UnreadableSecret { variable: name.to_owned(), path }),
            },
        }
    }

    /// Returns the contents of the file that the service sees at `path`, if the file is mounted or inline.
    pub(super) fn read_file(&self, path: &str) -> Option<String> {
        read_file(self.service, self.project_dir, path)
    }

    /// Returns the location on this machine of a path at or below one of the service's mounts.
    pub(super) fn host_path(&self, path: &str) -> Option<PathBuf> {
        host_path(self.service, self.project_dir, path)
    }

    /// Sets an environment variable, unless the service sets it.
    pub(super) fn default_variable(&mut self, name: &str, value: &str) {
        if self.variable(name).is_none() {
            self.service.environment.insert(name.to_owned(), value.to_owned());
        }
    }

    /// Adds a file, unless the service provides the file or mounts a directory that contains its path.
    pub(super) fn default_file(&mut self, path: &str, contents: &str) {
        if self.host_path(path).is_none() {
            self.service.files.entry(path.to_owned()).or_insert_with(|| contents.to_owned());
        }
    }

    /// Defines a shell variable for the entry script. An absent value is an empty string.
    pub(super) fn define(&mut self, name: &str, value: Option<&str>) {
        let value = shell_quote(value.unwrap_or_default());
        writeln!(self.script_variables, "{name}={value}").expect("writing to a string succeeds");
    }

    /// Adds the command `name`, which runs the first installed program of `programs`. The shell code `prologue` runs
    /// first and can change the arguments.
    pub(super) fn wrap(&mut self, name: &str, programs: &[&str], prologue: &str) {
        let lookups: Vec<String> = programs.iter().map(|program| format!("command -v {program}")).collect();
        let script = format!(
            "#!/bin/sh\nprogram=$(PATH=${{PATH#*{SCRIPT_DIR}:}}; {}) || \
             {{ echo '{name} is not installed' >&2; exit 127; }}\n\
             {prologue}\nexec \"$program\" \"$@\"\n",
            lookups.join(" || ")
        );
        self.service.files.insert(format!("{SCRIPT_DIR}/{name}"), script);
    }

    /// Declares the server's port, and returns it. `configured` overrides the image's `default`.
    pub(super) fn listen_on(&mut self, configured: Option<String>, default: u16) -> Result<u16, ImageError> {
        let target = match configured {
            Some(text) => text.parse().ok().filter(|&port| port != 0).ok_or(ImageError::InvalidPort(text))?,
            None => default,
        };
        let ports = &mut self.service.ports;
        let declared_port = ports.iter().position(|port| port.target == target).map(|index| ports.remove(index));
        ports.insert(0, declared_port.unwrap_or(Port { target, published: None }));
        Ok(target)
    }

    pub(super) fn warn(&mut self, warning: String) {
        self.warnings.push(warning);
    }

    /// Adds the entry script and sets the service's commands. Returns the warnings.
    pub(super) fn finish(mut self, entrypoint: Option<&[String]>) -> Vec<String> {
        let image = self.reference.image;
        self.define("servers", Some(&image.servers.join(" ")));
        let script_path = format!("{SCRIPT_DIR}/{ENTRY_SCRIPT}");
        let script = include_str!("entrypoint.sh").replacen(
            "# The image's definitions are inserted here.\n",
            &format!("{}\n{}", self.script_variables, image.script.unwrap_or("set_up() { :; }\n")),
            1,
        );
        self.service.files.insert(script_path.clone(), script);
        if image.script.is_some_and(|script| script.contains("run_init_scripts")) {
            self.service
                .files
                .insert(format!("{SCRIPT_DIR}/init-scripts.sh"), include_str!("init_scripts.sh").to_owned());
        }
        let mounted_script = ENTRY_SCRIPT_PATHS.into_iter().find(|path| self.service.mounts.contains_key(*path));
        for path in ENTRY_SCRIPT_PATHS {
            self.default_file(path, &format!("#!/bin/sh\nexec {script_path} \"$@\"\n"));
        }
        let has_data_to_prepare = self.runs_entry_script() && image.script.is_some() && !image.data_dirs.is_empty();
        let arguments = std::mem::take(&mut self.service.command);
        let prefixed = |words: &[&str]| words.iter().map(|&word| word.to_owned()).chain(arguments.clone()).collect();
        self.service.command = match (entrypoint, mounted_script) {
            (Some(entrypoint), _) => [entrypoint, &arguments].concat(),
            (None, Some(path)) if arguments.is_empty() => prefixed(&[path, image.servers[0]]),
            (None, Some(path)) => prefixed(&[path]),
            (None, None) => {
                if has_data_to_prepare {
                    self.service.prepare = prefixed(&["/bin/sh", &script_path, "--prepare"]);
                }
                prefixed(&["/bin/sh", &script_path])
            }
        };
        self.warnings
    }

    /// Removes the mounts of host directories that hold the server's data, because they may contain the data of an
    /// earlier `docker compose up`. A mount that contains one of the server's arguments stays.
    fn remove_data_mounts(&mut self) {
        for target in self.reference.image.data_dirs {
            let holds_argument = self.arguments().iter().any(|argument| {
                Path::new(argument).starts_with(target) && self.host_path(argument).is_some_and(|path| path.is_file())
            });
            if self.is_server()
                && !holds_argument
                && let Some(source) = self.service.mounts.remove(*target)
            {
                self.warn(format!("`{source}` is not mounted at {target}, because every run starts with empty data"));
            }
        }
    }

    /// Copies the variables of Bitnami's image to their official names, and warns about the unsupported variables.
    fn translate_bitnami_variables(&mut self) {
        let translations = self.reference.image.bitnami_variables;
        let prefix = format!("{}_", self.reference.repository.to_uppercase());
        for (name, value) in self.service.environment.clone() {
            let (base_name, suffix) = name.strip_suffix("_FILE").map_or((&*name, ""), |base_name| (base_name, "_FILE"));
            match translations.iter().find(|(bitnami_name, _)| *bitnami_name == base_name) {
                Some((_, official_name)) => self.default_variable(&format!("{official_name}{suffix}"), &value),
                None if name.starts_with(&prefix) => {
                    self.warn(format!("`{name}` is not supported and has no effect; pass the setting in `command`"));
                }
                None => {}
            }
        }
    }
}

pub(super) fn read_file(service: &Service, project_dir: &Path, path: &str) -> Option<String> {
    let inline_text = service.files.get(path).cloned();
    inline_text.or_else(|| untrusted::read_text(&host_path(service, project_dir, path)?, MAX_FILE_BYTES).ok())
}

fn host_path(service: &Service, project_dir: &Path, path: &str) -> Option<PathBuf> {
    // In reverse order, a nested mount comes before the mount that contains it.
    service.mounts.iter().rev().find_map(|(target, source)| {
        let rest = Path::new(path).strip_prefix(target).ok()?;
        Some(project_dir.join(source).components().chain(rest.components()).collect())
    })
}
