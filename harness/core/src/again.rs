//! Commands that do a run again, as they work where they are printed: a system of a user's own is known to the user's program and
//! tests only, and not to `netsplit`.

use std::path::Path;

use crate::registry::Registry;

/// Who has to be called for a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caller {
    /// A program, by the words that start it.
    Program(String),
    /// A `#[test]`, by its name.
    Test(String),
}

impl Caller {
    /// Who runs `system`: netsplit, if that has it, else the present program.
    pub fn of(system: &str) -> Caller {
        if Registry::builtin().system(system).is_ok() { Caller::Program(NETSPLIT.to_owned()) } else { Caller::here() }
    }

    /// The present program.
    pub fn here() -> Caller {
        let program = std::env::current_exe();
        program.map_or_else(|_| Caller::Program(NETSPLIT.to_owned()), |program| Caller::at(&program, present_test()))
    }

    /// The present `#[test]`.
    pub fn test() -> Caller {
        Caller::Test(present_test())
    }

    /// The program at a path; within Cargo's target folder it is called by Cargo. `test` is the name of the present one.
    fn at(program: &Path, test: String) -> Caller {
        let named = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let name = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let folders: Vec<String> = program.ancestors().skip(1).map(named).collect();
        let folders: Vec<&str> = folders.iter().map(String::as_str).collect();
        let built_by_cargo = |profile: &str| {
            let release = if profile == "release" { " --release" } else { "" };
            format!("cargo run{release}")
        };
        match folders.as_slice() {
            ["deps", ..] => Caller::Test(test),
            ["examples", profile, ..] => {
                let features = features_flag(&cargo_manifest(), &name).unwrap_or_default();
                Caller::Program(format!("{}{features} --example {name} --", built_by_cargo(profile)))
            }
            _ if name == NETSPLIT => Caller::Program(name),
            [profile @ ("debug" | "release"), ..] => {
                Caller::Program(format!("{} --bin {name} --", built_by_cargo(profile)))
            }
            _ => Caller::Program(name),
        }
    }

    /// The command that does what these words say, with these seeds.
    pub fn run(&self, words: &str, seeds: &str) -> String {
        match self {
            Caller::Program(program) => format!("{program} {words} --seed {seeds}"),
            Caller::Test(name) => format!("NETSPLIT_SEED={seeds} cargo test {name}").trim_end().to_owned(),
        }
    }

    /// The command that replays a capsule.
    pub fn replay(&self, capsule: &Path) -> String {
        match self {
            Caller::Program(program) => format!("{program} replay {}", capsule.display()),
            Caller::Test(name) => {
                format!("NETSPLIT_REPLAY={} cargo test {name}", capsule.display()).trim_end().to_owned()
            }
        }
    }

    /// The command that does what these words say; a test has none, and is named as it is.
    pub fn command(&self, words: &str) -> String {
        match self {
            Caller::Program(program) => format!("{program} {words}"),
            Caller::Test(_) => format!("{NETSPLIT} {words}"),
        }
    }
}

const NETSPLIT: &str = "netsplit";

/// Returns the manifest of the crate that `cargo run` started, or an empty string if Cargo did not start this process.
fn cargo_manifest() -> String {
    let directory = std::env::var_os("CARGO_MANIFEST_DIR");
    directory
        .and_then(|directory| std::fs::read_to_string(Path::new(&directory).join("Cargo.toml")).ok())
        .unwrap_or_default()
}

/// Returns the `--features` flag that Cargo needs to build an example, with a leading space. Returns `None` if the
/// manifest lists no `required-features` for the example.
fn features_flag(manifest: &str, example: &str) -> Option<String> {
    let manifest = manifest.parse::<toml::Table>().ok()?;
    let mut examples = manifest.get("example")?.as_array()?.iter();
    let target = examples.find(|target| target.get("name").and_then(toml::Value::as_str) == Some(example))?;
    let features: Vec<&str> =
        target.get("required-features")?.as_array()?.iter().filter_map(toml::Value::as_str).collect();
    (!features.is_empty()).then(|| format!(" --features {}", features.join(",")))
}

/// The name that libtest gives the thread of a test; empty elsewhere.
fn present_test() -> String {
    std::thread::current().name().filter(|name| *name != "main").unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_one_that_whoever_reads_it_can_type() {
        let called = |path: &str| Caller::at(Path::new(path), "is_linearizable".into()).run("run mine", "7");
        assert_eq!(called("/home/a/.cargo/bin/netsplit"), "netsplit run mine --seed 7");
        assert_eq!(called("/a/target/release/netsplit"), "netsplit run mine --seed 7");
        let example = "cargo run --example netsplit -- run mine --seed 7";
        assert_eq!(called("/a/target/debug/examples/netsplit"), example);
        assert_eq!(called("/a/target/release/chaos"), "cargo run --release --bin chaos -- run mine --seed 7");
        assert_eq!(called("/a/target/debug/deps/chaos-1f"), "NETSPLIT_SEED=7 cargo test is_linearizable");
        let test = Caller::at(Path::new("/a/target/debug/deps/chaos-1f"), String::new());
        assert_eq!(test.replay(Path::new("c.json")), "NETSPLIT_REPLAY=c.json cargo test");
    }

    #[test]
    fn the_command_for_an_example_enables_its_required_features() {
        let manifest =
            "[[example]]\nname = 'netsplit'\nrequired-features = ['cli', 'tls']\n[[example]]\nname = 'plain'";
        assert_eq!(features_flag(manifest, "netsplit").as_deref(), Some(" --features cli,tls"));
        assert_eq!(features_flag(manifest, "plain"), None);
        assert_eq!(features_flag("", "netsplit"), None);
    }

    #[test]
    fn netsplit_runs_the_systems_that_it_brings() {
        assert_eq!(Caller::of("redis"), Caller::Program("netsplit".into()));
        assert!(matches!(Caller::of("mine"), Caller::Test(_)), "the system is not built in");
    }
}
