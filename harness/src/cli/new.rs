//! `netsplit new`: generates a starter crate or the starter of an exercise from the files in `harness/template`.

use std::path::{Path, PathBuf};

use netsplit_campaign::exercises::Exercise;
use netsplit_core::registry::Registry;

use super::dependency::{Dependency, SOURCE_FLAG};
use super::output::print_verbatim;
use super::{CliError, Result, print_info};

/// Arguments of `new`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit new my-store
  netsplit new --design my-design
  netsplit new --exercise shortener
  netsplit new --compose docker-compose.yml")]
pub(super) struct Arguments {
    /// Name of the new crate and of its directory [default for an exercise: its name]
    #[arg(required_unless_present_any = ["compose", "exercise"])]
    name: Option<String>,
    /// Create a link shortener that `compare` shows next to the built-in designs
    #[arg(long, conflicts_with_all = ["compose", "exercise"])]
    design: bool,
    /// Write a Python starter for this exercise instead of creating a crate. `netsplit grade` checks it
    #[arg(long, conflicts_with_all = ["compose", "netsplit"])]
    exercise: Option<Exercise>,
    /// Write a netsplit.toml for this Docker Compose file instead of creating a crate, like `netsplit init --compose`
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "netsplit"])]
    compose: Option<PathBuf>,
    /// Source of the new crate's netsplit dependency. Pass either a Git URL or the path to the `netsplit` crate
    /// [default: the netsplit checkout that you are in, or the source that this binary was installed from]
    #[arg(long = SOURCE_FLAG, value_name = "DIR|URL")]
    netsplit: Option<String>,
}

/// The crate name in the template, which is replaced with the new crate's name.
const TEMPLATE_CRATE_NAME: &str = "own-system";

/// The `netsplit` dependency in the template's manifest, which is replaced with the actual source.
const TEMPLATE_DEPENDENCY: &str = "path = \"..\"";

/// The `netsplit-testing` dependency in the template's manifest, which is replaced with the actual source.
const TEMPLATE_TESTING_DEPENDENCY: &str = "path = \"../testing\"";

/// Rust keywords and crate names that a new crate cannot use as its name.
const RESERVED_NAMES: &[&str] = &[
    "netsplit",
    "netsplit-testing",
    "async-trait",
    "serde",
    "tokio",
    "test",
    "core",
    "std",
    "alloc",
    "proc-macro",
    "as",
    "async",
    "await",
    "break",
    "const",
    "continue",
    "crate",
    "dyn",
    "else",
    "enum",
    "extern",
    "false",
    "fn",
    "for",
    "gen",
    "if",
    "impl",
    "in",
    "let",
    "loop",
    "match",
    "mod",
    "move",
    "mut",
    "pub",
    "ref",
    "return",
    "self",
    "static",
    "struct",
    "super",
    "trait",
    "true",
    "type",
    "unsafe",
    "use",
    "where",
    "while",
];

const COMMON_FILES: &[(&str, &str)] =
    &[(".cargo/config.toml", include_str!("../../template/cargo-config.toml")), (".gitignore", "/target\n/results\n")];

const DESIGN_FILES: &[(&str, &str)] = &[
    ("Cargo.toml", include_str!("../../template/design/manifest.toml")),
    ("src/lib.rs", include_str!("../../template/design/lib.rs")),
    ("src/replica.rs", include_str!("../../template/design/replica.rs")),
    ("src/main.rs", include_str!("../../template/design/main.rs")),
    ("tests/claims.rs", include_str!("../../template/design/test.rs")),
];

const REGISTER_FILES: &[(&str, &str)] = &[
    ("Cargo.toml", include_str!("../../template/manifest.toml")),
    ("src/lib.rs", include_str!("../../template/lib.rs")),
    ("tests/register.rs", include_str!("../../template/test.rs")),
    ("examples/netsplit.rs", include_str!("../../template/program.rs")),
    (".github/workflows/netsplit.yml", include_str!("../../template/workflow.yml")),
];

pub(super) fn new(arguments: &Arguments) -> Result<u8> {
    if let Some(file) = &arguments.compose {
        return super::programs::create_config(Some(file));
    }
    if let Some(exercise) = arguments.exercise {
        return create_exercise(exercise, arguments.name.as_deref().unwrap_or(exercise.name()));
    }
    let name = arguments.name.as_ref().expect("clap requires a name or a compose file");
    if arguments.design { create_design(name, arguments) } else { create_register(name, arguments) }
}

fn create_design(name: &str, arguments: &Arguments) -> Result<u8> {
    let registry = Registry::builtin();
    if registry.system(name).is_ok() || super::config::find_server(name, &registry).is_some() {
        return Err(CliError::usage(format!("`{name}` is a built-in system; choose another name")));
    }

    create_crate(name, arguments, DESIGN_FILES, "a link shortener with a primary and backups, in src/replica.rs")?;
    print_verbatim(&format!("compare cd {name} && cargo run -- compare"));
    Ok(0)
}

fn create_register(name: &str, arguments: &Arguments) -> Result<u8> {
    let about = "a replicated register with a deliberate bug, and a test that finds the bug";
    create_crate(name, arguments, REGISTER_FILES, about)?;
    print_verbatim(&format!("test    cd {name} && cargo test -- --nocapture"));
    print_verbatim(&format!("explore cd {name} && cargo run --features cli --example netsplit -- run --seeds 0..20"));
    Ok(0)
}

/// Writes a crate, and prints `about` and the source of its netsplit dependency.
fn create_crate(name: &str, arguments: &Arguments, files: &[(&str, &str)], about: &str) -> Result<()> {
    let is_valid_name = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_".contains(&byte));
    if RESERVED_NAMES.contains(&name) {
        return Err(CliError::usage(format!("`{name}` is a reserved name in Rust; choose another name")));
    }
    if !is_valid_name || name.len() > 64 {
        return Err(CliError::usage(format!(
            "`{}` is not a valid crate name; use lowercase letters, digits and hyphens",
            name.escape_debug()
        )));
    }

    let dependency =
        arguments.netsplit.as_deref().map_or_else(Dependency::detect, Dependency::parse).map_err(CliError::usage)?;

    let dir = create_project_dir(name)?;
    for (path, text) in files.iter().chain(COMMON_FILES) {
        write_file(&dir.join(path), &render_template(text, name, &dependency))?;
    }
    print_info(&format!("created {name}: {about}"));
    print_info(&format!("uses    netsplit from {dependency}"));
    Ok(())
}

/// Pairs the name of each file of an exercise's starter with its text.
macro_rules! starter_files {
    ($directory:literal) => {
        [
            ("README.md", include_str!(concat!("../../template/exercises/", $directory, "/README.md"))),
            ("server.py", include_str!(concat!("../../template/exercises/", $directory, "/server.py"))),
            ("stages.py", include_str!(concat!("../../template/exercises/", $directory, "/stages.py"))),
            ("netsplit.toml", include_str!(concat!("../../template/exercises/", $directory, "/netsplit.toml"))),
            ("cluster.py", include_str!("../../template/exercises/cluster.py")),
            (".gitignore", "/results\n/stage-*.toml\n__pycache__\n"),
        ]
    };
}

fn create_exercise(exercise: Exercise, name: &str) -> Result<u8> {
    let dir = create_project_dir(name)?;
    let files = if exercise == Exercise::Shortener { starter_files!("shortener") } else { starter_files!("ping-pong") };
    for (path, text) in files {
        write_file(&dir.join(path), text)?;
    }
    print_info(&format!("created {name}: read its README.md, and write your code in stages.py"));
    print_verbatim(&format!("check   cd {} && netsplit grade", netsplit_core::untrusted::shell_quote(name)));
    Ok(0)
}

/// Creates a directory that did not exist, so that no file in it can belong to the user.
fn create_project_dir(name: &str) -> Result<&Path> {
    let dir = Path::new(name);
    if dir.file_name().is_none() {
        return Err(CliError::usage(format!("`{name}` is not a name for a new directory; choose another name")));
    }
    let result = dir.parent().map_or(Ok(()), std::fs::create_dir_all).and_then(|()| std::fs::create_dir(dir));
    match result {
        Ok(()) => Ok(dir),
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {
            Err(CliError::usage(format!("{name} already exists; choose another name or another directory")))
        }
        Err(error) => Err(CliError::usage(format!("cannot create {name}: {error}"))),
    }
}

fn render_template(text: &str, name: &str, dependency: &Dependency) -> String {
    text.replace(TEMPLATE_DEPENDENCY, &dependency.to_manifest_value())
        .replace(TEMPLATE_TESTING_DEPENDENCY, &dependency.testing_crate().to_manifest_value())
        .replace(TEMPLATE_CRATE_NAME, name)
        .replace(&TEMPLATE_CRATE_NAME.replace('-', "_"), &name.replace('-', "_"))
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    let dir = path.parent().expect("the path has a parent directory");
    std::fs::create_dir_all(dir)
        .and_then(|()| std::fs::write(path, text))
        .map_err(|error| CliError::internal(format!("cannot write {}: {error}", path.display())))
}
