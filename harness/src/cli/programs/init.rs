//! `netsplit init`: writes a starting config for an application, and prints the programs that will run its services.

mod config_text;
mod needs;
mod pinned_source;
mod pipeline;
mod runtimes;

use std::io::Write as _;
use std::path::{Path, PathBuf};

use netsplit_core::untrusted::shell_quote;
use netsplit_programs::application::compose::{self, ComposeServices, LikelyFix, LocalProgram, override_header};
use netsplit_programs::application::images;

use crate::cli::config::start_date;
use crate::cli::output::print_verbatim;
use crate::cli::{CliError, Result, doctor, print_info};

const CONFIG_FILE_NAME: &str = "netsplit.toml";

/// Arguments of `init`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit init
  netsplit init --compose deploy/compose.yaml
  netsplit init --ci github --netsplit https://git.example.com/tools/netsplit")]
pub(in crate::cli) struct Arguments {
    /// Write netsplit.toml next to this Docker Compose file [default: the Compose file in the current
    /// directory, if there is one]
    #[arg(long, value_name = "FILE")]
    compose: Option<PathBuf>,
    /// Also write a pipeline for this CI service. An existing netsplit.toml is kept
    #[arg(long, value_name = "SERVICE")]
    ci: Option<pipeline::Service>,
    /// The Git URL from which the pipeline installs netsplit, optionally followed by #REVISION, or a directory in your
    /// repository [default: the source that this binary was installed from]
    #[arg(long, value_name = "SOURCE", requires = "ci")]
    netsplit: Option<String>,
}

pub(in crate::cli) fn init(arguments: &Arguments) -> Result<u8> {
    let compose_file = arguments.compose.as_deref();
    let Some(service) = arguments.ci else { return create_config(compose_file) };
    let pipeline = pipeline::Pipeline::new(service, arguments.netsplit.as_deref())?;
    let config_file = compose_file.unwrap_or(Path::new("")).with_file_name(CONFIG_FILE_NAME);
    if !config_file.exists() {
        create_config(compose_file)?;
    }
    pipeline.write(&config_file)?;
    Ok(0)
}

/// Writes a config next to `compose_file`, or in the current directory if no file is given.
pub(in crate::cli) fn create_config(compose_file: Option<&Path>) -> Result<u8> {
    if let Some(file) = compose_file.filter(|file| !file.is_file()) {
        return Err(CliError::usage(format!("{} is not a file; give the path of a Compose file", file.display())));
    }
    let path = compose_file.map_or_else(|| CONFIG_FILE_NAME.into(), |file| file.with_file_name(CONFIG_FILE_NAME));
    if path.symlink_metadata().is_ok() {
        return Err(CliError::usage(format!("{} already exists; rename or delete it first", path.display())));
    }
    let compose_value = match compose_file.and_then(Path::file_name) {
        Some(name) => Some(name.to_string_lossy().into_owned()),
        None => find_compose_file()?,
    };
    let date_line =
        format!("date = \"{}\" # With a fixed date, a seed gives the same run every day.\n", start_date::for_config()?);
    if let Some(value) = compose_value {
        let first_line = format!("compose = {}\n", toml::Value::from(value));
        let original = compose::load(&path, &first_line).map_err(CliError::usage)?;
        let settings = first_line + &date_line + &config_text::compose_settings(&original);
        let project = compose::load(&path, &settings).map_err(CliError::usage)?;
        write_new_file(&path, &(settings + &config_text::for_compose(&project)))?;
        print_services(&project, &original);
    } else {
        write_new_file(&path, &(date_line + "\n" + &config_text::without_compose(Path::new("."))))?;
        print_info("to do   there is no Compose file here, so check `command` and `port` in the config");
    }
    let config = shell_quote(&path.display().to_string());
    print_verbatim(&format!("next    netsplit run {config} --nemesis none"));
    print_info(&format!("then    add your own actions and checks, and run `netsplit run {config} --seeds 0..20`"));
    Ok(0)
}

/// Returns the value of `compose` for the current directory, or `None` if the directory has no Compose file.
fn find_compose_file() -> Result<Option<String>> {
    let directory = std::env::current_dir().map_err(CliError::internal)?;
    let files = compose::discover_files(&directory).map_err(CliError::usage)?;
    if let Some(first_file) = files.first() {
        // The variable `COMPOSE_FILE` can select other files. In that case, the config names the directory.
        let is_default = netsplit_programs::compose::default_files(&directory) == files;
        let name = first_file.file_name().filter(|_| is_default).map_or(".".into(), |name| name.to_string_lossy());
        return Ok(Some(name.into_owned()));
    }
    let entries = std::fs::read_dir(&directory).map_err(CliError::internal)?.flatten();
    let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.retain(|name| {
        name.contains("compose") && Path::new(name).extension().is_some_and(|end| end == "yml" || end == "yaml")
    });
    names.sort_unstable();
    if names.len() > 1 {
        let names = names.join(", ");
        return Err(CliError::usage(format!(
            "there are several Compose files ({names}); choose one with --compose FILE"
        )));
    }
    Ok(names.pop())
}

fn write_new_file(path: &Path, text: &str) -> Result<()> {
    std::fs::File::create_new(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(|error| CliError::internal(format!("cannot write {}: {error}", path.display())))?;
    print_info(&format!("created {}", path.display()));
    Ok(())
}

/// Prints the program that runs each service, the warnings, and the steps that are needed before the first run.
/// `original` is the project without the overrides of the new config.
fn print_services(project: &ComposeServices, original: &ComposeServices) {
    let mut steps = Vec::new();
    for (name, service) in &project.services {
        let image = service.image.as_deref().unwrap_or_default();
        match (project.programs.get(name), images::describe_installed(image)) {
            (Some(program), _) => print_info(&format!("service {name}: {}", describe_program(program))),
            (None, Ok(server)) => {
                print_info(&format!("service {name}: {} instead of {image}", server.unwrap_or_default()));
            }
            (None, Err(error)) => steps.push(format!("service `{name}`: {error}")),
        }
    }
    steps.extend(project.failures.values().map(|failure| failure.error.to_string()));
    for (name, failure) in &original.failures {
        let change = match failure.likely_fix {
            Some(LikelyFix::Skip) => "skips the service".to_owned(),
            Some(LikelyFix::UseImage(image)) => format!("uses `{image}` instead"),
            None => continue,
        };
        print_info(&format!("note    the image of `{name}` is not supported, so {} {change}", override_header(name)));
    }
    for warning in project.warnings.iter().chain(&project.build_note) {
        print_info(&format!("note    {warning}"));
    }
    for step in steps {
        print_info(&format!("to do   {step}"));
    }
}

fn describe_program(program: &LocalProgram) -> String {
    let directory = std::env::current_dir().unwrap_or_default();
    let path = program.path.strip_prefix(directory).unwrap_or(&program.path).display();
    let version = program.interpreter.as_ref().and_then(|interpreter| {
        let output = doctor::program_version(interpreter.to_str()?)?;
        let version =
            output.split_whitespace().find(|word| word.contains(|character: char| character.is_ascii_digit()))?;
        Some(format!(" with {} {version}", interpreter.file_name()?.display()))
    });
    format!("{path}{} instead of {}", version.unwrap_or_default(), program.base_image)
}
