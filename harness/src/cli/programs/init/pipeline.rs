//! `netsplit init --ci`: writes a pipeline, and a script with the commands that the pipeline runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netsplit_programs::application::{compose, images};

use super::write_new_file;
use crate::cli::dependency::Dependency;
use crate::cli::{CliError, print_info, write_error};
use crate::cluster::{self, ProgramCluster};
use crate::untrusted::shell_quote;

const SCRIPT_FILE: &str = ".ci/netsplit";

/// Programs that a command can name, and the packages that contain them.
const PROGRAM_PACKAGES: [(&str, &str); 11] = [
    ("python", "python-is-python3"),
    ("python3", "python3"),
    ("node", "nodejs"),
    ("npm", "npm"),
    ("java", "default-jdk-headless"),
    ("ruby", "ruby"),
    ("php", "php-cli"),
    ("elixir", "elixir"),
    ("etcd", "etcd-server"),
    ("memcached", "memcached"),
    ("go", "golang-go"),
];

/// For each language: the files that list its dependencies, each with the package and the command that install them.
const BUILD_STEPS: [&[(&str, &str, &str)]; 4] = [
    &[
        ("requirements.txt", "python3-venv", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt"),
        ("pyproject.toml", "python3-venv", "python3 -m venv .venv && .venv/bin/pip install ."),
    ],
    &[
        ("package-lock.json", "npm", "npm ci && npm run build --if-present"),
        ("package.json", "npm", "npm install && npm run build --if-present"),
    ],
    &[("go.mod", "golang-go", "go build -o bin/ ./...")],
    &[("Cargo.toml", "build-essential", "cargo build --release")],
];

/// A CI service.
#[derive(Clone, Copy, clap::ValueEnum)]
pub(super) enum Service {
    Github,
    Gitlab,
}

/// A pipeline whose files do not exist yet.
pub(super) struct Pipeline {
    /// The root of the repository.
    root: PathBuf,
    file: &'static str,
    template: &'static str,
    next_step: &'static str,
    /// The arguments with which `cargo install` finds netsplit.
    source: String,
}

impl Pipeline {
    pub(super) fn new(service: Service, source: Option<&str>) -> Result<Pipeline, CliError> {
        let current_dir = Path::new(".").canonicalize().map_err(CliError::internal)?;
        let root = current_dir.ancestors().find(|dir| dir.join(".git").exists()).unwrap_or(&current_dir).to_owned();
        let gitlab_template = include_str!("../../../../template/application-gitlab.yml");
        let (file, template, next_step) = match service {
            Service::Github => (
                ".github/workflows/netsplit.yml",
                include_str!("../../../../template/application-github.yml"),
                "commit both files",
            ),
            Service::Gitlab if root.join(".gitlab-ci.yml").exists() => (
                ".gitlab/netsplit.yml",
                gitlab_template,
                "add `include: .gitlab/netsplit.yml` and a `test` stage to .gitlab-ci.yml, and create a nightly pipeline schedule",
            ),
            Service::Gitlab => {
                (".gitlab-ci.yml", gitlab_template, "commit both files, and create a nightly pipeline schedule")
            }
        };
        if let Some(name) = [file, SCRIPT_FILE].into_iter().find(|name| root.join(name).symlink_metadata().is_ok()) {
            return Err(CliError::usage(format!("{name} already exists; rename or delete it first")));
        }
        Ok(Pipeline {
            source: install_arguments(source, &root).map_err(CliError::usage)?,
            root,
            file,
            template,
            next_step,
        })
    }

    pub(super) fn write(&self, config_file: &Path) -> Result<(), CliError> {
        let config = cluster::read(config_file).map_err(CliError::usage)?;
        let project_dir = config.config_dir().canonicalize().map_err(CliError::internal)?;
        let relative_dir = project_dir
            .strip_prefix(&self.root)
            .map_err(|_| CliError::usage("the config is outside this repository"))?;
        let needs = Needs::of(&config);
        // Replacing in one pass keeps a value from being read as a marker.
        let fill = |part: &str| match part {
            "SOURCE" => self.source.clone(),
            "PROJECT" => shell_quote(&Path::new(".").join(relative_dir).display().to_string()),
            "PACKAGES" => needs.packages.iter().copied().collect::<Vec<_>>().join(" "),
            "BUILD" => needs.commands.join("\n    "),
            text => text.to_owned(),
        };
        let script: String = include_str!("../../../../template/application-ci.sh").split("__").map(fill).collect();
        for (name, text) in [(SCRIPT_FILE, script.as_str()), (self.file, self.template)] {
            let path = self.root.join(name);
            std::fs::create_dir_all(path.parent().unwrap_or(&self.root)).map_err(|error| write_error(&path, &error))?;
            write_new_file(&path, text)?;
        }
        for image in &needs.unpackaged_images {
            print_info(&format!(
                "to do   no system package replaces `{image}`, so install its server in {SCRIPT_FILE}"
            ));
        }
        let ignored_files = self.ignored_input_files(config_file)?;
        if !ignored_files.is_empty() {
            print_info(&format!(
                "to do   Git ignores these files, so a runner lacks them; create them in {SCRIPT_FILE}: {}",
                ignored_files.join(", ")
            ));
        }
        let sources: BTreeSet<&str> = config.application.external.values().flatten().map(String::as_str).collect();
        if !sources.is_empty() {
            print_info(&format!(
                "to do   unless they are committed, give the pipeline these values: {}",
                Vec::from_iter(sources).join(", ")
            ));
        }
        print_info(&format!("next    check the `install` step in {SCRIPT_FILE}, {}", self.next_step));
        Ok(())
    }

    /// Returns the files of the config's Compose project that Git ignores, such as `.env`.
    fn ignored_input_files(&self, config_file: &Path) -> Result<Vec<String>, CliError> {
        let text = std::fs::read_to_string(config_file).unwrap_or_default();
        let project = compose::load(config_file, &text).map_err(CliError::usage)?;
        let ignored_files = project.input_files.iter().filter(|file| netsplit_core::commits::is_ignored(file));
        let display = |file: &PathBuf| file.strip_prefix(&self.root).unwrap_or(file).display().to_string();
        Ok(ignored_files.map(display).collect())
    }
}

fn install_arguments(source: Option<&str>, root: &Path) -> Result<String, String> {
    const ADVICE: &str =
        "the pipeline must install netsplit from a Git URL or from a directory in this repository; pass --netsplit URL";
    let dependency = source.map_or_else(|| Dependency::detect().map_err(|_| ADVICE.to_owned()), Dependency::parse)?;
    Ok(match dependency {
        Dependency::Path(dir) => {
            format!("--path {}", shell_quote(&dir.strip_prefix(root).map_err(|_| ADVICE)?.display().to_string()))
        }
        Dependency::Registry(version) => format!("--version {} netsplit", shell_quote(&version)),
        Dependency::Git { url, git_ref } => match (url.split_once('#'), &git_ref) {
            (Some((url, revision)), _) => {
                format!("--git {} --rev {} netsplit", shell_quote(url), shell_quote(revision))
            }
            (None, Some((kind, name))) => {
                format!("--git {} --{kind} {} netsplit", shell_quote(&url), shell_quote(name))
            }
            (None, None) => format!("--git {} netsplit", shell_quote(&url)),
        },
    })
}

/// What a runner must install for a config.
#[derive(Default)]
struct Needs {
    packages: BTreeSet<&'static str>,
    commands: Vec<String>,
    unpackaged_images: Vec<String>,
}

impl Needs {
    fn of(config: &ProgramCluster) -> Needs {
        let mut needs = Needs { packages: ["curl"].into(), ..Needs::default() };
        let mut dirs = BTreeSet::from(["."]);
        let mut words: Vec<&str> = config
            .all_commands()
            .flat_map(|command| command.iter().map(netsplit_core::config::template::Template::as_str))
            .collect();
        for service in config.application.services.values() {
            let Some(image) = &service.image else {
                dirs.extend(service.mounts.values().map(String::as_str));
                words.extend(service.command.iter().map(String::as_str));
                continue;
            };
            match images::system_package(image) {
                Some(package) => needs.packages.extend([package]),
                None => needs.unpackaged_images.push(image.clone()),
            }
        }
        for program in words.iter().flat_map(|word| word.split_whitespace()).filter_map(|word| word.rsplit('/').next())
        {
            let package = PROGRAM_PACKAGES.iter().find(|(name, _)| *name == program).map(|(_, package)| *package);
            needs.packages.extend(package.or_else(|| images::system_package(program)));
        }
        for dir in dirs {
            let exists = |(file, ..): &&(&str, &str, &str)| config.config_dir().join(dir).join(file).is_file();
            for (_, package, command) in BUILD_STEPS.iter().filter_map(|steps| steps.iter().find(exists)) {
                needs.packages.insert(package);
                needs.commands.push(format!("(cd {} && {command})", shell_quote(dir)));
            }
        }
        needs
    }
}
