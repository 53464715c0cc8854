//! Programs see what plain Linux shows them: each file beside this one runs once as an ordinary process and twice under the engine.
//!
//! A program prints words and rounded numbers that are the same on every machine, busy ones too. Its first line says who depends on what
//! it shows.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::thread;

use super::{installed, live};
use crate::{Engine, Program};

/// What a program printed, and its status.
type Seen = (String, i32);

/// Runs a command to its end, beside engines on other threads.
fn output(command: &mut Command) -> Output {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Engine::between_runs(|| command.spawn()).unwrap().wait_with_output().unwrap()
}

fn on_linux(program: &[PathBuf], folder: &Path) -> Seen {
    let mut command = Command::new(&program[0]);
    command.args(&program[1..]).current_dir(folder).env_clear().env("PATH", "/usr/local/bin:/usr/bin:/bin");
    let ended = output(command.env("LANG", "C.UTF-8").env("TZ", "UTC").env("HOME", folder));
    (String::from_utf8(ended.stdout).unwrap(), ended.status.code().unwrap_or(-1))
}

fn under_the_engine(program: &[PathBuf]) -> Seen {
    let program = Program::new(&program[0]).args(&program[1..]).talks();
    let life = live(1, &program);
    assert_eq!(life, live(1, &program), "two runs of one seed");
    (life.printed, life.status)
}

/// What to run for a source file, compiled into `folder` if it is one in C.
pub(super) fn ready_to_run(source: &Path, folder: &Path) -> Vec<PathBuf> {
    if source.extension().is_some_and(|extension| extension == "py") {
        return vec![installed("python3"), source.into()];
    }
    let program = folder.join("program");
    let mut gcc = Command::new(installed("gcc"));
    let compiled = output(gcc.args(["-O1", "-w", "-pthread", "-o"]).arg(&program).arg(source));
    assert!(compiled.status.success(), "{}: {}", source.display(), String::from_utf8_lossy(&compiled.stderr));
    vec![program]
}

/// The first line in which both differ, if any does.
fn difference(linux: &Seen, engine: &Seen) -> Option<String> {
    let mut lines = linux.0.lines().zip(engine.0.lines()).filter(|(linux, engine)| linux != engine);
    let all = || Some((linux.0.as_str(), engine.0.as_str())).filter(|_| linux != engine);
    lines.next().or_else(all).map(|(linux, engine)| format!("Linux: {linux}\nengine: {engine}"))
}

/// A busy machine may show something else once.
const TRIES: usize = 3;

/// More would make the machine busy.
const AT_A_TIME: usize = 4;

fn compare(source: &Path) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let program = ready_to_run(source, folder.path());
    let engine = under_the_engine(&program);
    let mut found = None;
    for _ in 0..TRIES {
        found = difference(&on_linux(&program, tempfile::tempdir().unwrap().path()), &engine);
        if found.is_none() {
            break;
        }
    }
    found
}

#[test]
fn programs_see_what_plain_linux_shows_them() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/linux");
    let sources = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut sources: Vec<PathBuf> = sources.filter(|path| path.extension().is_some_and(|kind| kind != "rs")).collect();
    sources.sort();
    assert!(!sources.is_empty());
    let mut differ = Vec::new();
    for some in sources.chunks(AT_A_TIME) {
        thread::scope(|scope| {
            let compared = some.iter().map(|source| (source, scope.spawn(|| compare(source)))).collect::<Vec<_>>();
            for (source, thread) in compared {
                let difference = thread.join().unwrap_or_else(|_| Some("it panicked".to_owned()));
                differ.extend(difference.map(|difference| format!("{}\n{difference}", source.display())));
            }
        });
    }
    assert!(differ.is_empty(), "{}", differ.join("\n\n"));
}
