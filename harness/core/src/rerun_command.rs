//! Builds the commands that netsplit prints for reproducing a run.
//!
//! The `netsplit` binary does not know about user-defined systems, so the command for such a system must invoke the
//! user's own program or test.

use std::path::Path;

use crate::registry::Registry;
use crate::untrusted::shell_quote;

/// The program or test to invoke in order to reproduce a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Launcher {
    /// A program, identified by the command line that starts it.
    Program(String),
    /// A `#[test]` function, identified by its name.
    Test(String),
}

impl Launcher {
    /// Returns the launcher for `system`: `netsplit` if the system is built in, and the current program otherwise.
    pub fn for_system(system: &str) -> Launcher {
        if Registry::builtin().system(system).is_ok() {
            Launcher::Program(NETSPLIT_COMMAND.to_owned())
        } else {
            Launcher::current()
        }
    }

    /// Returns the launcher for the current program.
    pub fn current() -> Launcher {
        let executable = std::env::current_exe().unwrap_or_else(|_| NETSPLIT_COMMAND.into());
        Launcher::from_executable(&executable, current_test_name())
    }

    /// Returns the launcher for the current `#[test]` function.
    pub fn current_test() -> Launcher {
        Launcher::Test(current_test_name())
    }

    /// Returns the launcher for the executable at `executable`. An executable in Cargo's target directory is invoked
    /// through Cargo. `test_name` is the name of the current test.
    fn from_executable(executable: &Path, test_name: String) -> Launcher {
        let name = executable.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let parent_dirs = executable.ancestors().skip(1).map(|dir| dir.file_name().unwrap_or_default());
        let parent_dirs: Vec<&str> = parent_dirs.map(|name| name.to_str().unwrap_or_default()).collect();
        let cargo_command = |profile: &str| {
            let release_flag = if profile == "release" { " --release" } else { "" };
            format!("cargo run{release_flag}")
        };
        match parent_dirs.as_slice() {
            // Cargo 1.100 replaced `deps` with `build/PACKAGE/HASH/out`.
            ["deps", ..] | ["out", _, _, "build", ..] => Launcher::Test(test_name),
            ["examples", profile, ..] => {
                let features = features_flag(&read_cargo_manifest(), &name).unwrap_or_default();
                Launcher::Program(format!("{}{features} --example {name} --", cargo_command(profile)))
            }
            _ if name == NETSPLIT_COMMAND => Launcher::Program(name),
            [profile @ ("debug" | "release"), ..] => {
                Launcher::Program(format!("{} --bin {name} --", cargo_command(profile)))
            }
            _ => Launcher::Program(name),
        }
    }

    /// Returns the command that runs the arguments `args` with the given seeds.
    pub fn run_command(&self, args: &str, seeds: &str) -> String {
        match self {
            Launcher::Program(program) => format!("{program} {args} {}", crate::plan::seeds::flag(seeds)),
            Launcher::Test(name) => format!("NETSPLIT_SEED={seeds} cargo test {name}").trim_end().to_owned(),
        }
    }

    /// Returns the command that replays a capsule.
    pub fn replay_command(&self, capsule_path: &Path) -> String {
        let path = path_argument(capsule_path);
        match self {
            Launcher::Program(program) => format!("{program} replay {path}"),
            Launcher::Test(name) => format!("NETSPLIT_REPLAY={path} cargo test {name}").trim_end().to_owned(),
        }
    }

    /// Returns the command that replays a capsule with debugging `flags`. Returns `None` for a test, which accepts no
    /// flags.
    pub fn debug_command(&self, capsule_path: &Path, flags: &str) -> Option<String> {
        matches!(self, Launcher::Program(_)).then(|| format!("{} {flags}", self.replay_command(capsule_path)))
    }

    /// Returns the command line for the arguments `args`. A test does not accept arguments, so its command uses
    /// the command line of its crate, or else `netsplit`.
    pub fn command(&self, args: &str) -> String {
        match self {
            Launcher::Program(program) => format!("{program} {args}"),
            Launcher::Test(_) => {
                let program = std::env::var_os("CARGO_MANIFEST_DIR").and_then(|dir| crate_command(Path::new(&dir)));
                format!("{} {args}", program.as_deref().unwrap_or(NETSPLIT_COMMAND))
            }
        }
    }

    /// Returns the command that bisects the failure in `dir`. A program that Cargo runs contains the system under test, so
    /// it must be rebuilt at each commit.
    pub fn bisect_command(&self, dir: &Path) -> String {
        let command = self.command(&format!("bisect {}", path_argument(dir)));
        let Launcher::Program(program) = self else { return command };

        match program.strip_prefix("cargo run").and_then(|flags| flags.strip_suffix(" --")) {
            Some(flags) => format!("{command} --build 'cargo build{flags}'"),
            None => command,
        }
    }
}

const NETSPLIT_COMMAND: &str = "netsplit";

/// Formats a path, in quotes if a shell would split it.
pub fn path_argument(path: &Path) -> String {
    let text = path.display().to_string();
    if text.contains(' ') { shell_quote(&text) } else { text }
}

/// Returns the command that starts the command line of the crate in `directory`, if it is where `netsplit new` puts it.
fn crate_command(directory: &Path) -> Option<String> {
    let read = |path: &str| std::fs::read_to_string(directory.join(path)).ok();
    let manifest = read("Cargo.toml")?;
    if directory.join("examples/netsplit.rs").is_file() {
        let features = features_flag(&manifest, NETSPLIT_COMMAND).unwrap_or_default();
        return Some(format!("cargo run{features} --example {NETSPLIT_COMMAND} --"));
    }

    let manifest = manifest.parse::<toml::Table>().ok()?;
    let name = manifest.get("package")?.get("name")?.as_str()?;
    let has_own_command_line = name != NETSPLIT_COMMAND && read("src/main.rs")?.contains("netsplit::main(");
    has_own_command_line.then(|| format!("cargo run --bin {name} --"))
}

/// Returns the manifest of the crate that `cargo run` started, or an empty string if Cargo did not start this process.
fn read_cargo_manifest() -> String {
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

/// Returns the name of the current test, which libtest uses as the thread name. Returns an empty string on the main
/// thread and on unnamed threads.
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
        let example_command = "cargo run --example netsplit -- run mine --seed 7";
        assert_eq!(command_for("/a/target/debug/examples/netsplit"), example_command);
        assert_eq!(command_for("/a/target/release/chaos"), "cargo run --release --bin chaos -- run mine --seed 7");
        assert_eq!(command_for("/a/target/debug/deps/chaos-1f"), "NETSPLIT_SEED=7 cargo test is_linearizable");
        let test_path = Path::new("/a/target/debug/build/chaos/1f/out/chaos-1f");
        let test_launcher = Launcher::from_executable(test_path, String::new());
        assert_eq!(test_launcher.replay_command(Path::new("c.json")), "NETSPLIT_REPLAY=c.json cargo test");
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
    fn a_test_uses_the_command_line_of_its_crate() {
        let dir = tempfile::tempdir().unwrap();
        let add_file = |path: &str, text: &str| {
            let path = dir.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            crate_command(dir.path())
        };

        add_file("Cargo.toml", "package.name = 'mine'\n[[example]]\nname = 'netsplit'\nrequired-features = ['cli']");
        assert_eq!(add_file("src/main.rs", "serve()"), None);
        assert_eq!(add_file("src/main.rs", "netsplit::main(&registry)").unwrap(), "cargo run --bin mine --");
        assert_eq!(add_file("examples/netsplit.rs", "").unwrap(), "cargo run --features cli --example netsplit --");
    }

    #[test]
    fn bisecting_rebuilds_only_a_program_that_cargo_runs() {
        let command_for = |program: &str| Launcher::Program(program.into()).bisect_command(Path::new("my run"));
        assert_eq!(command_for("netsplit"), "netsplit bisect 'my run'");
        assert_eq!(
            command_for("cargo run --bin a --"),
            "cargo run --bin a -- bisect 'my run' --build 'cargo build --bin a'"
        );
    }

    #[test]
    fn builtin_systems_are_launched_with_netsplit() {
        assert_eq!(Launcher::for_system("redis"), Launcher::Program("netsplit".into()));
        assert!(matches!(Launcher::for_system("mine"), Launcher::Test(_)), "the system is not built in");
    }
}
