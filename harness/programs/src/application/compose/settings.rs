//! Reads the config keys `compose`, `profiles` and `override`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::compose::{Build, Diagnostic, Location, Project, Result, Service, Variables, paths, split_command};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{KEYS, format_names, override_header};
use crate::suggestions::{did_you_mean, unknown_name_message};
use crate::untrusted::line_at;

const OVERRIDE_KEYS: [&str; 7] = ["build", "command", "environment", "image", "replicas", "skip", "working_dir"];

/// The part of a config that selects and changes a Compose project.
#[derive(Default)]
pub(super) struct ComposeKeys {
    /// The absolute path of the config file's directory.
    pub(super) directory: PathBuf,
    pub(super) profiles: Vec<String>,
    pub(super) overrides: BTreeMap<String, Override>,
    paths: Vec<PathBuf>,
    /// Whether `compose` is a list, in which case no other files are added.
    is_file_list: bool,
    compose_location: Location,
    profiles_location: Location,
}

/// An `[override.NAME]` table.
#[derive(Default)]
pub(super) struct Override {
    pub(super) location: Location,
    /// The replacement for both the entrypoint and the command.
    pub(super) command: Option<Vec<String>>,
    pub(super) working_dir: Option<PathBuf>,
    build: Option<PathBuf>,
    image: Option<String>,
    environment: Variables,
    replicas: Option<u32>,
    skip: bool,
}

type Entry<'a> = &'a Spanned<DeValue<'a>>;

/// The config file, which converts values and locates errors.
struct Config<'a> {
    path: &'a Path,
    text: &'a str,
    directory: &'a Path,
}

impl ComposeKeys {
    /// Returns `None` if the config names no Compose file. Syntax errors are left to the parser of the whole config.
    pub(super) fn parse(path: &Path, text: &str) -> Result<Option<ComposeKeys>> {
        let Ok(document) = DeTable::parse(text).map(Spanned::into_inner) else { return Ok(None) };
        let Some((key, entry)) = KEYS.iter().find_map(|key| Some((key, document.get(*key)?))) else { return Ok(None) };
        let directory = path.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."));
        let directory = directory.canonicalize().map_err(|error| {
            Location::of_file(path).diagnostic(format!("cannot access the directory of the file: {error}"))
        })?;
        let config = Config { path, text, directory: &directory };
        let Some(compose) = document.get("compose") else {
            return Err(config.error(entry, format!("`{key}` needs a Compose file; add `compose = \"compose.yaml\"`")));
        };
        let mut settings = ComposeKeys {
            paths: config.strings(compose, "compose")?.iter().map(|name| paths::join(&directory, name)).collect(),
            is_file_list: compose.get_ref().is_array(),
            compose_location: config.location(compose),
            directory: directory.clone(),
            ..ComposeKeys::default()
        };
        if let Some(profiles) = document.get("profiles") {
            settings.profiles = config.strings(profiles, "profiles")?;
            settings.profiles_location = config.location(profiles);
        }
        if let Some(overrides) = document.get("override") {
            for (name, entry) in config.table(overrides, "`override` needs a service name, as in `[override.web]`")? {
                settings.overrides.insert(name.get_ref().to_string(), config.parse_override(entry)?);
            }
        }
        Ok(Some(settings))
    }

    /// Returns the Compose files in the order in which they are merged.
    pub(super) fn files(&self, variables: &Variables) -> Result<Vec<PathBuf>> {
        let files = match &self.paths[..] {
            [path] if !self.is_file_list && path.is_dir() => crate::compose::discover_files(path, variables)?,
            [path] if !self.is_file_list => crate::compose::with_override_file(path.clone()),
            paths => paths.to_vec(),
        };
        let relative = |path: &Path| paths::relative_to(&self.directory, path);
        let problem = match files.iter().find(|file| !file.exists()) {
            Some(missing) => format!("the Compose file `{}` does not exist", relative(missing)),
            None if files.is_empty() => "`compose` does not lead to a Compose file".to_owned(),
            None => return Ok(files),
        };
        let fix = match crate::compose::default_files(&self.directory).first() {
            Some(file) => format!("did you mean `{}`?", relative(file)),
            None => "give its path relative to the config file".to_owned(),
        };
        Err(self.compose_location.diagnostic(format!("{problem}; {fix}")))
    }

    pub(super) fn skipped_services(&self) -> BTreeSet<String> {
        self.overrides.iter().filter(|(_, table)| table.skip).map(|(name, _)| name.clone()).collect()
    }

    /// Checks that the profiles and the overridden services exist in `project`.
    pub(super) fn check_names(&self, project: &Project) -> Result<()> {
        if let Some(name) = self.profiles.iter().find(|name| *name != "*" && !project.profiles.contains(*name)) {
            let fix = if project.profiles.is_empty() {
                "remove it, because the Compose file has no profiles".to_owned()
            } else {
                format!("use one of {}", format_names(project.profiles.iter().map(String::as_str)))
            };
            return Err(self.profiles_location.diagnostic(format!("unknown profile `{name}`; {fix}")));
        }
        for (name, table) in self.overrides.iter().filter(|(name, _)| !project.services.contains_key(*name)) {
            let names = project.services.keys().map(String::as_str);
            let message = if !project.inactive_services.contains(name) {
                let suggestion = did_you_mean(name, names.clone());
                format!("the Compose file has no service `{name}`{suggestion}; use one of {}", format_names(names))
            } else if table.skip {
                continue;
            } else {
                format!(
                    "{} has no effect, because the service is inactive; add its profile to `profiles`",
                    override_header(name)
                )
            };
            return Err(table.location.diagnostic(message));
        }
        Ok(())
    }

    /// Applies the overrides that correspond to Compose settings. `command` and `working_dir` are applied later.
    pub(super) fn apply_override(&self, name: &str, service: &mut Service) {
        let Some(table) = self.overrides.get(name) else { return };
        if table.image.is_some() {
            (service.image, service.build) = (table.image.clone(), None);
        }
        if let Some(context) = &table.build {
            service.build = Some(Build::new(context.clone(), table.location.clone()));
        }
        if let Some(replicas) = table.replicas {
            (service.replicas, service.replicas_location) = (replicas, table.location.clone());
        }
        service.environment.extend(table.environment.iter().map(|(name, value)| (name.clone(), Some(value.clone()))));
    }
}

impl<'a> Config<'a> {
    fn location(&self, entry: Entry<'_>) -> Location {
        Location::new(self.path, line_at(self.text, entry.span().start))
    }

    fn error(&self, entry: Entry<'_>, message: impl Into<String>) -> Diagnostic {
        self.location(entry).diagnostic(message)
    }

    fn table(&self, entry: Entry<'a>, message: &str) -> Result<&'a DeTable<'a>> {
        entry.get_ref().as_table().ok_or_else(|| self.error(entry, message))
    }

    fn string(&self, entry: Entry<'_>, key: &str) -> Result<String> {
        let text = entry.get_ref().as_str().map(str::to_owned);
        text.ok_or_else(|| self.error(entry, format!("expected a string in quotes for `{key}`")))
    }

    /// Converts a string or a list of strings.
    fn strings(&self, entry: Entry<'_>, key: &str) -> Result<Vec<String>> {
        match entry.get_ref().as_array() {
            Some(items) => items.iter().map(|item| self.string(item, key)).collect(),
            None => Ok(vec![self.string(entry, key)?]),
        }
    }

    fn existing_directory(&self, entry: Entry<'_>, key: &str) -> Result<PathBuf> {
        let name = self.string(entry, key)?;
        Some(paths::join(self.directory, &name)).filter(|path| path.is_dir()).ok_or_else(|| {
            self.error(entry, format!("`{name}` is not a directory; give a path relative to the config file"))
        })
    }

    fn parse_override(&self, entry: Entry<'a>) -> Result<Override> {
        let mut table = Override { location: self.location(entry), ..Override::default() };
        for (key, entry) in self.table(entry, "`override` needs one table per service, such as `[override.web]`")? {
            let (key, value) = (key.get_ref().as_ref(), entry.get_ref());
            match key {
                "build" => table.build = Some(self.existing_directory(entry, key)?),
                "command" => table.command = Some(self.parse_command(entry)?),
                "environment" => table.environment = self.parse_environment(entry)?,
                "image" => table.image = Some(self.string(entry, key)?),
                "replicas" => {
                    let count = value.as_integer().and_then(|n| u32::from_str_radix(n.as_str(), n.radix()).ok());
                    table.replicas = Some(count.ok_or_else(|| self.error(entry, "`replicas` must be a whole number"))?);
                }
                "skip" => table.skip = value.as_bool().ok_or_else(|| self.error(entry, "write `skip = true`"))?,
                "working_dir" => table.working_dir = Some(self.existing_directory(entry, key)?),
                _ => return Err(self.error(entry, unknown_name_message(("key", "keys"), key, &OVERRIDE_KEYS))),
            }
        }
        if table.build.is_some() && table.image.is_some() {
            return Err(self.error(entry, "`build` and `image` exclude each other; remove one of them"));
        }
        Ok(table)
    }

    /// Converts a list of words, or a string. A string with shell syntax runs in a shell.
    fn parse_command(&self, entry: Entry<'_>) -> Result<Vec<String>> {
        let words = match entry.get_ref().as_str() {
            None => self.strings(entry, "command")?,
            Some(text) => match split_command(text) {
                Some((words, "")) if !text.contains(['$', '`', '*']) && !starts_with_assignment(&words) => words,
                _ => ["/bin/sh", "-c", text].map(str::to_owned).into(),
            },
        };
        if words.is_empty() {
            return Err(self.error(entry, "`command` is empty; to omit the service, write `skip = true`"));
        }
        Ok(words)
    }

    fn parse_environment(&self, entry: Entry<'a>) -> Result<Variables> {
        let mut variables = Variables::new();
        for (name, entry) in self.table(entry, "`environment` must be a table, such as { DEBUG = \"1\" }")? {
            let value = match entry.get_ref() {
                DeValue::Integer(_) | DeValue::Float(_) | DeValue::Boolean(_) => self.text[entry.span()].to_owned(),
                _ => self.string(entry, name.get_ref())?,
            };
            variables.insert(name.get_ref().to_string(), value);
        }
        Ok(variables)
    }
}

fn starts_with_assignment(words: &[String]) -> bool {
    words.first().is_some_and(|word| word.contains('='))
}
