//! `netsplit doctor`: checks which optional features work on this machine, and verifies that runs are deterministic.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_programs::servers::BuiltInServer;
use netsplit_programs::simulate::processes::probe_engine;
use netsplit_programs::{ProgramRegistry, redis_server};
use netsplit_runtime::platform::Platform;
use serde_json::json;

use super::config::{first_system_config, resolve_registry};
use super::output::{self, print_info};
use super::{EXIT_HARNESS_FAILURE, Result, check_determinism, cpu_count};

/// The browser executables that the report tests search for.
const BROWSERS: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/// The length of the run that is repeated to check determinism.
const RUN_LENGTH: Duration = Duration::from_secs(3);

/// Arguments of `doctor`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    /// Also check that the programs of this config file are installed, start and run deterministically
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// The config file, as an alternative to the positional argument
    #[arg(long, value_name = "FILE", conflicts_with = "file")]
    config: Option<PathBuf>,
}

/// Returns exit code 0 if netsplit works, even if optional features are missing. Returns 70 if the determinism check
/// fails.
pub(super) fn doctor(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    print_check(
        "platform",
        &format!("{}: simulated systems, `check`, reports and campaigns work", Platform::current()),
    );
    let engine_probe = probe_engine();
    let engine_status = match &engine_probe {
        Ok(()) => "supported: a test program ran under ptrace",
        Err(error) => &format!("unavailable: {error}"),
    };
    print_check("real programs", engine_status);
    print_check("cores", &format!("{} (the default for `--jobs`)", cpu_count()));
    match redis_server::installed_version() {
        Ok(version) => {
            let status = if engine_probe.is_ok() { "works" } else { "is unavailable here" };
            print_check("redis-server", &format!("version {version}: `run --redis server` {status}"));
        }
        Err(error) => {
            print_check("redis-server", &format!("not found; needed only to test with a real Redis ({error})"));
        }
    }
    // The variants of a server are adjacent and share an install hint, so `dedup` removes the duplicates.
    let mut hints: Vec<String> = registry.builtin_servers().iter().filter_map(BuiltInServer::install_hint).collect();
    hints.dedup();
    for hint in hints {
        print_check("server", &format!("optional: {hint}"));
    }
    match BROWSERS.iter().find_map(|name| program_version(name)) {
        Some(version) => print_check("browser", &format!("{version} (used only by netsplit's own tests)")),
        None => print_check("browser", "not found; needed only by netsplit's own tests"),
    }
    let config_file = arguments.file.as_deref().or(arguments.config.as_deref());
    let registry = resolve_registry(config_file, None, registry)?;
    super::check_installation(&**registry.deployment())?.iter().for_each(|line| print_info(line));
    let registry = &super::programs::with_observed_timeouts(registry);
    let mut config = first_system_config(registry)?;
    if let Some(cluster) = registry.program_config() {
        print_check("config", &format!("runs {}", cluster.all_nodes().join(", ")));
        config = Config { nemesis: "none".into(), ..config.with_default_load(0, registry) };
    }
    config.time_limit = RUN_LENGTH;
    let case = Case::generate(0, &config, registry)?;
    match check_determinism::run_twice(&case)? {
        Ok(line_count) => {
            print_check(
                "determinism",
                &format!("ok: two runs of one seed produced the same {line_count} events and messages"),
            );
            Ok(0)
        }
        Err(difference) => {
            if let Some(warning) = registry.deployment().random_address_warning() {
                print_check("determinism", &format!("warning: {warning}"));
                return Ok(0);
            }
            print_check("determinism", &check_determinism::describe_difference(&difference));
            Ok(EXIT_HARNESS_FAILURE)
        }
    }
}

fn print_check(check_name: &str, status: &str) {
    output::emit_json("doctor", &json!({ "what": check_name, "found": status }));
    print_info(&format!("{check_name:<14}{status}"));
}

/// Returns the output of `program --version`, or `None` if the program is missing or fails.
pub(super) fn program_version(program: &str) -> Option<String> {
    let output = Command::new(program).arg("--version").stdin(Stdio::null()).stderr(Stdio::null()).output().ok()?;
    let version = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    (output.status.success() && !version.is_empty()).then_some(version)
}
