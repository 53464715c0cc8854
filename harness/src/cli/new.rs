//! `netsplit new`: writes a crate with a system of one's own, to begin from. Its files are those of `harness/template`.

mod compose;
mod service;
mod yaml;

use std::path::{Path, PathBuf};

use super::dependency::{Dependency, FLAG};
use super::{Failure, say};

/// Arguments of `new`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  netsplit new my-store
  netsplit new --compose docker-compose.yml")]
pub(super) struct Arguments {
    /// Name of the new crate and of its directory
    #[arg(required_unless_present = "compose")]
    name: Option<String>,
    /// Convert this Docker Compose file instead of creating a crate. netsplit.toml is written next to the Compose file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "netsplit"])]
    compose: Option<PathBuf>,
    /// Source of the new crate's netsplit dependency. Pass either a Git URL or the path to the `netsplit` crate
    /// [default: the netsplit checkout that you are in, or the source that this binary was installed from]
    #[arg(long = FLAG, value_name = "DIR|URL")]
    netsplit: Option<String>,
}

/// The name in the template, which the new crate's takes the place of.
const NAME: &str = "own-system";

/// What stands in the template's manifest for the crate `netsplit`.
const SOURCE: &str = "path = \"..\"";

/// The source of the crate `netsplit-testing` in the template's manifest.
const TESTING_SOURCE: &str = "path = \"../testing\"";

/// Names of the language and of crates that every crate knows.
const TAKEN: &[&str] = &[
    "netsplit",
    "netsplit-testing",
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

const FILES: [(&str, &str); 7] = [
    ("Cargo.toml", include_str!("../../template/manifest.toml")),
    ("clippy.toml", include_str!("../../template/clippy.toml")),
    ("src/lib.rs", include_str!("../../template/lib.rs")),
    ("tests/register.rs", include_str!("../../template/test.rs")),
    ("examples/netsplit.rs", include_str!("../../template/program.rs")),
    (".github/workflows/netsplit.yml", include_str!("../../template/workflow.yml")),
    (".gitignore", "/target\n"),
];

pub(super) fn new(arguments: &Arguments) -> Result<u8, Failure> {
    if let Some(file) = &arguments.compose {
        return compose::convert(file);
    }
    let name = arguments.name.as_ref().expect("clap requires a name or a compose file");
    let is_name = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_".contains(&byte));
    if TAKEN.contains(&name.as_str()) {
        return Err(Failure::wrong_use(format!("`{name}` is a reserved name in Rust; choose another name")));
    }
    if !is_name || name.len() > 64 {
        return Err(Failure::wrong_use(format!(
            "`{}` is not a valid crate name; use lowercase letters, digits and hyphens",
            name.escape_debug()
        )));
    }
    let netsplit = match &arguments.netsplit {
        Some(named) => Dependency::named(named),
        None => Dependency::found(),
    }
    .map_err(Failure::wrong_use)?;
    let folder = Path::new(name);
    if folder.exists() {
        return Err(Failure::wrong_use(format!("{name} already exists; choose another name or another directory")));
    }
    for (path, text) in FILES {
        write(&folder.join(path), &of(text, name, &netsplit))?;
    }
    say(&format!("created {name}: a replicated register with a deliberate bug, and a test that finds the bug"));
    say(&format!("uses    netsplit from {netsplit}"));
    say(&format!("test    cd {name} && cargo test -- --nocapture"));
    say(&format!("explore cd {name} && cargo run --features cli --example netsplit -- run --seed 0..20"));
    Ok(0)
}

fn of(text: &str, name: &str, netsplit: &Dependency) -> String {
    text.replace(SOURCE, &netsplit.in_manifest())
        .replace(TESTING_SOURCE, &netsplit.testing_crate().in_manifest())
        .replace(NAME, name)
        .replace(&NAME.replace('-', "_"), &name.replace('-', "_"))
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    let folder = path.parent().expect("the path has a parent directory");
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(path, text))
        .map_err(|error| Failure::harness(format!("cannot write {}: {error}", path.display())))
}
