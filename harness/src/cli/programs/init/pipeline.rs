//! `netsplit init --ci`: writes a pipeline, and a script with the commands that the pipeline runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netsplit_core::untrusted::shell_quote;
use netsplit_programs::application::compose::{self, ComposeServices};
use netsplit_programs::config;

use super::needs::Needs;
use super::pinned_source::PinnedSource;
use super::runtimes::RUNTIMES;
use super::write_new_file;
use crate::cli::{CliError, Result, print_info, write_error};

const SCRIPT_FILE: &str = ".ci/netsplit";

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
    source: PinnedSource,
}

impl Pipeline {
    pub(super) fn new(service: Service, source: Option<&str>) -> Result<Pipeline> {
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
                "add `include: .gitlab/netsplit.yml` and a `test` stage to .gitlab-ci.yml, and create a nightly \
                 pipeline schedule. The regression tests join your merge request pipelines, but start none",
            ),
            Service::Gitlab => {
                (".gitlab-ci.yml", gitlab_template, "commit both files, and create a nightly pipeline schedule")
            }
        };
        if let Some(name) = [file, SCRIPT_FILE].into_iter().find(|name| root.join(name).symlink_metadata().is_ok()) {
            return Err(CliError::usage(format!("{name} already exists; rename or delete it first")));
        }
        Ok(Pipeline {
            source: PinnedSource::new(source, &root).map_err(CliError::usage)?,
            root,
            file,
            template,
            next_step,
        })
    }

    pub(super) fn write(&self, config_file: &Path) -> Result<()> {
        let config = config::read(config_file).map_err(CliError::usage)?;
        let project_dir = config.config_dir().canonicalize().map_err(CliError::internal)?;
        let relative_dir = project_dir
            .strip_prefix(&self.root)
            .map_err(|_| CliError::usage("the config is outside this repository"))?;

        let config_text = std::fs::read_to_string(config_file).unwrap_or_default();
        let project = compose::load(config_file, &config_text).map_err(CliError::usage)?;
        let mut needs = Needs::of(&config);
        add_runtimes(&mut needs, &project, &project_dir);

        // Replacing in one pass keeps a value from being read as a marker.
        let fill = |part: &str| match part {
            "SOURCE" => self.source.arguments.clone(),
            "REVISION" => self.source.revision.clone(),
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
        if self.source.is_assumed {
            print_info(&format!(
                "to do   check that netsplit's repository has {}, or change `revision` in {SCRIPT_FILE}",
                self.source.revision
            ));
        }
        for image in &needs.unpackaged_images {
            print_info(&format!(
                "to do   no system package replaces `{image}`, so install its server in {SCRIPT_FILE}"
            ));
        }
        let ignored_files = self.ignored_input_files(&project);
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
    fn ignored_input_files(&self, project: &ComposeServices) -> Vec<String> {
        let ignored_files = project.input_files.iter().filter(|file| netsplit_core::commits::is_ignored(file));
        let display = |file: &PathBuf| file.strip_prefix(&self.root).unwrap_or(file).display().to_string();
        ignored_files.map(display).collect()
    }
}

/// Makes the runner install the project's runtime versions before its dependencies.
fn add_runtimes(needs: &mut Needs, project: &ComposeServices, dir: &Path) {
    let images: Vec<&str> = project.programs.values().map(|program| program.base_image.as_str()).collect();
    for runtime in &RUNTIMES {
        let versions = runtime.versions(&images, dir);
        let Some(version) = versions.last() else { continue };
        needs.packages.insert(runtime.package);
        needs.commands.insert(0, runtime.install_command(version));

        if versions.len() > 1 {
            print_info(&format!(
                "to do   the project has several versions of {}, but {SCRIPT_FILE} installs only {version}",
                runtime.name
            ));
        }
    }
}
