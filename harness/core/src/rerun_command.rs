//! Commands that do a run again, as they work where they are printed: a system of a user's own is known to the user's program and
//! tests only, and not to `netsplit`.

use std::path::Path;

use crate::registry::Registry;

/// Who has to be called for a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Launcher {
    /// A program, by the words that start it.
    Program(String),
    /// A `#[test]`, by its name.
    Test(String),
}

impl Launcher {
    /// Who runs `system`: netsplit, if that has it, else the present program.
    pub fn for_system(system: &str) -> Launcher {
        if Registry::builtin().system(system).is_ok() {
            Launcher::Program(NETSPLIT.to_owned())
        } else {
            Launcher::current()
        }
    }

    /// The present program.
    pub fn current() -> Launcher {
        let program = std::env::current_exe();
        program.map_or_else(
            |_| Launcher::Program(NETSPLIT.to_owned()),
            |program| Launcher::from_executable(&program, current_test_name()),
        )
    }

    /// The present `#[test]`.
    pub fn current_test() -> Launcher {
        Launcher::Test(current_test_name())
    }

    /// The program at a path; within Cargo's target folder it is called by Cargo. `test_name` is the name of the
    /// present one.
    fn from_executable(program: &Path, test_name: String) -> Launcher {
        let file_name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let name = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let parent_dirs: Vec<String> = program.ancestors().skip(1).map(file_name).collect();
        let parent_dirs: Vec<&str> = parent_dirs.iter().map(String::as_str).collect();
        let cargo_command = |profile: &str| {
            let release = if profile == "release" { " --release" } else { "" };
            format!("cargo run{release}")
        };
        match parent_dirs.as_slice() {
            ["deps", ..] => Launcher::Test(test_name),
            ["examples", profile, ..] => {
                let features = features_flag(&cargo_manifest(), &name).unwrap_or_default();
                Launcher::Program(format!("{}{features} --example {name} --", cargo_command(profile)))
            }
            _ if name == NETSPLIT => Launcher::Program(name),
            [profile @ ("debug" | "release"), ..] => {
                Launcher::Program(format!("{} --bin {name} --", cargo_command(profile)))
            }
            _ => Launcher::Program(name),
        }
    }

    /// The command that does what these words say, with these seeds.
    pub fn run_command(&self, args: &str, seeds: &str) -> String {
        match self {
            Launcher::Program(program) => format!("{program} {args} --seed {seeds}"),
            Launcher::Test(name) => format!("NETSPLIT_SEED={seeds} cargo test {name}").trim_end().to_owned(),
        }
    }

    /// The command that replays a capsule.
    pub fn replay_command(&self, capsule: &Path) -> String {
        match self {
            Launcher::Program(program) => format!("{program} replay {}", capsule.display()),
            Launcher::Test(name) => {
                format!("NETSPLIT_REPLAY={} cargo test {name}", capsule.display()).trim_end().to_owned()
            }
        }
    }

    /// The command that does what these words say; a test has none, and is named as it is.
    pub fn command(&self, args: &str) -> String {
        match self {
            Launcher::Program(program) => format!("{program} {args}"),
            Launcher::Test(_) => format!("{NETSPLIT} {args}"),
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
fn current_test_name() -> String {
    std::thread::current().name().filter(|name| *name != "main").unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_matches_how_the_program_was_started() {
        let command_for = |path: &str| {
            Launcher::from_executable(Path::new(path), "is_linearizable".into()).run_command("run mine", "7")
        };
        assert_eq!(command_for("/home/a/.cargo/bin/netsplit"), "netsplit run mine --seed 7");
        assert_eq!(command_for("/a/target/release/netsplit"), "netsplit run mine --seed 7");
        let example = "cargo run --example netsplit -- run mine --seed 7";
        assert_eq!(command_for("/a/target/debug/examples/netsplit"), example);
        assert_eq!(command_for("/a/target/release/chaos"), "cargo run --release --bin chaos -- run mine --seed 7");
        assert_eq!(command_for("/a/target/debug/deps/chaos-1f"), "NETSPLIT_SEED=7 cargo test is_linearizable");
        let test = Launcher::from_executable(Path::new("/a/target/debug/deps/chaos-1f"), String::new());
        assert_eq!(test.replay_command(Path::new("c.json")), "NETSPLIT_REPLAY=c.json cargo test");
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
    fn builtin_systems_are_launched_with_netsplit() {
        assert_eq!(Launcher::for_system("redis"), Launcher::Program("netsplit".into()));
        assert!(matches!(Launcher::for_system("mine"), Launcher::Test(_)), "the system is not built in");
    }
}
