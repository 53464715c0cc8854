//! `netsplit check`: exit codes, words and hostile files.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use netsplit::capsule::resolve_latest;

use crate::program::{self, netsplit};

const WRITE_THEN_READ: &str = "{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :ok :f :write :value 1}
{:process 1 :type :invoke :f :read :value nil}
{:process 1 :type :ok :f :read :value READ}
";

fn check(folder: &Path, content: &[u8], more: &[&str]) -> (i32, String) {
    let path = folder.join("history.edn");
    fs::write(&path, content).expect("the file is written");
    ended(netsplit().arg("check").arg(path).args(more))
}

/// The exit code, and all that was said.
fn ended(command: &mut Command) -> (i32, String) {
    let ended = program::ended(command);
    (ended.code, ended.said())
}

#[test]
fn valid_invalid_vacuous_and_wrong_use_have_their_exit_codes() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let read = |value: &str| WRITE_THEN_READ.replace("READ", value);
    let register = ["--model", "register"];
    for engine in ["own", "general", "porcupine", "both"] {
        let (code, said) = check(folder.path(), read("1").as_bytes(), &["--model", "register", "--engine", engine]);
        assert_eq!((code, said.trim()), (0, "valid: register (2 operations by 2 processes)"), "{engine}");
        let (code, said) = check(folder.path(), read("2").as_bytes(), &["--model", "register", "--engine", engine]);
        assert!(code == 1 && said.contains("invalid: violates register") && said.contains("#2"), "{engine}: {said}");
    }
    let writes: String = read("1").split_inclusive('\n').take(2).collect();
    assert_eq!(check(folder.path(), writes.as_bytes(), &register).0, 2);
    let (code, said) = check(folder.path(), read("1").as_bytes(), &["--model", "registr"]);
    assert!(code == 64 && said.contains("did you mean `register`?"), "{said}");
}

#[test]
fn the_format_of_a_history_is_detected_or_named() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let history = WRITE_THEN_READ.replace("READ", "1");
    let said =
        |flag: &str, format: &str| check(folder.path(), history.as_bytes(), &["--model", "register", flag, format]);
    let named = |format: &str| said("--format", format);
    assert_eq!(said("--input-format", "edn"), named("edn"), "`--format` named the history's format in 0.1.0");
    assert_eq!((said("--input-format", "json").0, said("--input-format", "human").0), (64, 64));
    assert!(named("edn").1.starts_with("valid: register"), "{}", named("edn").1);
    assert!(named("json").1.starts_with("{\"kind\":\"verdict\""), "{}", named("json").1);
    assert_eq!((named("edn").0, named("human").0, named("json").0), (0, 0, 0));
    assert_eq!((named("csv").0, named("xml").0), (64, 64), "a wrong format, and an unknown format");
}

#[test]
fn the_history_of_a_store_is_found_and_judged_by_the_name_of_its_workload() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let run = folder.path().join("store/lin-kv/20260302T101112.000Z");
    fs::create_dir_all(&run).expect("the directory is created");
    let tuples = WRITE_THEN_READ.replace(":value 1", ":value [7 1]").replace("nil", "[7 nil]").replace("READ", "[7 1]");
    fs::write(run.join("history.edn"), tuples).expect("the file is written");
    fs::write(run.join("results.edn"), "{:valid? true}").expect("the file is written");
    for named in [run.clone(), run.join("history.edn")] {
        let (code, said) = ended(netsplit().arg("check").arg(named));
        assert!(
            code == 0 && said.contains("valid: cas-register") && said.contains("indicates the `lin-kv` workload"),
            "{said}"
        );
    }
    let (code, said) = ended(netsplit().arg("check").arg(run.join("results.edn")).args(["--model", "register"]));
    assert!(code == 64 && said.contains("check the history.edn in the same directory"), "{said}");
    #[cfg(unix)]
    {
        let store = folder.path().join("store");
        std::os::unix::fs::symlink("lin-kv/20260302T101112.000Z", store.join("latest")).expect("a link can be made");
        let (code, said) = ended(netsplit().arg("check").arg(store));
        assert!(code == 0 && said.contains("indicates the `lin-kv` workload"), "{said}");
    }
}

#[test]
fn without_a_model_the_operations_decide_and_a_wrong_one_is_answered_with_those_that_fit() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let history = WRITE_THEN_READ.replace("READ", "1");
    let (code, said) = check(folder.path(), history.as_bytes(), &[]);
    assert!(code == 0 && said.contains("using the model `register`") && said.contains("valid: register"), "{said}");
    let (code, said) = check(folder.path(), history.as_bytes(), &["--model", "list-append"]);
    assert!(code == 64 && said.contains("`register`") && said.lines().count() == 1, "{said}");
    let strange = history.replace(":write", ":frobnicate");
    let (code, said) = check(folder.path(), strange.as_bytes(), &[]);
    assert!(code == 64 && said.contains("--model"), "{said}");
    assert_eq!(check(folder.path(), strange.as_bytes(), &["--model", "register"]).0, 2, "no other model fits better");
}

#[test]
fn the_history_of_a_run_is_judged_as_the_run_was() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let out = folder.path().join("runs");
    for (system, seed, code) in [("ping-pong", "0", 0), ("redis-stale-cache", "0", 1)] {
        let run = ["run", "--system", system, "--seed", seed, "--time-limit", "10s", "--no-shrink", "--out"];
        assert_eq!(ended(netsplit().args(run).arg(&out)).0, code, "{system}");
        let (checked, said) = ended(netsplit().arg("check").arg(out.join("latest")));
        assert!(
            checked == code && said.contains(&format!("checkers of the original run (system `{system}`")),
            "{said}"
        );
    }
    // Elsewhere nobody knows what it was held to: a counter whose reads are late is no linearizable one.
    let (other, history) = (folder.path().join("history.jsonl"), resolve_latest(&out.join("latest/history.jsonl")));
    fs::copy(history, &other).expect("the run wrote a history");
    let (code, said) = ended(netsplit().arg("check").arg(other));
    assert!(code == 1 && !said.contains("checkers of the original run"), "{said}");
}

#[test]
fn standard_input_is_a_history_too() {
    let mut judge = netsplit();
    judge.args(["check", "-", "--model", "register"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut judge = judge.spawn().expect("the program was built");
    let history = WRITE_THEN_READ.replace("READ", "1");
    judge.stdin.take().expect("stdin is piped").write_all(history.as_bytes()).expect("netsplit reads");
    let ended = judge.wait_with_output().expect("netsplit exits");
    assert_eq!((ended.status.code(), ended.stdout.starts_with(b"valid: register")), (Some(0), true));
}

#[test]
fn the_ladder_takes_tuples_apart() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let tuples = WRITE_THEN_READ.replace(":value 1", ":value [7 1]").replace("nil", "[7 nil]");
    let judged = |read: &str| check(folder.path(), tuples.replace("READ", read).as_bytes(), &["--ladder"]);
    let (code, said) = judged("[7 1]");
    assert!(
        code == 0 && said.contains("strongest model that holds: linearizable") && said.contains("independent"),
        "{said}"
    );
    assert!(judged("[7 nil]").1.contains("strongest model that holds: sequential"));
}

#[test]
fn the_ladder_shows_the_strongest_model_proven() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let judged = |read: &str| check(folder.path(), WRITE_THEN_READ.replace("READ", read).as_bytes(), &["--ladder"]);
    let (code, said) = judged("1");
    assert!(code == 0 && said.contains("strongest model that holds: linearizable"), "{said}");
    let (code, said) = judged("nil");
    assert!(code == 0 && said.contains("strongest model that holds: sequential"), "{said}");
    let (code, said) = judged("7");
    assert!(code == 1 && said.contains("strongest model that holds: none") && said.contains("never written"), "{said}");
}

#[test]
fn transactions_are_judged_at_the_level_that_is_claimed() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let lines = [
        (":invoke", "[[:append :x 1]]"),
        (":ok", "[[:append :x 1]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x []]]"),
    ];
    let lines = lines.map(|(kind, value)| format!("{{:process 0 :type {kind} :f :txn :value {value}}}\n")).concat();
    let judged = |model: &str| check(folder.path(), lines.as_bytes(), &["--model", model]);
    assert_eq!(judged("list-append").0, 1, "the read came after the append had returned");
    assert_eq!(judged("list-append/serializable").0, 0);
    let (code, said) = judged("list-append/serialisable");
    assert!(code == 64 && said.contains("serializable"), "{code}: {said}");
}

#[test]
fn only_levels_that_are_proven_are_said_to_hold() {
    let folder = tempfile::tempdir().expect("a temp directory");
    // both read what was there at first, and both write over it
    let update = |process: u8, kind: &str, written: u8| {
        format!("{{:process {process} :type {kind} :f :txn :value [[:r :x nil] [:w :x {written}]]}}\n")
    };
    let lost = [update(0, ":invoke", 1), update(1, ":invoke", 2), update(0, ":ok", 1), update(1, ":ok", 2)].concat();
    let (code, said) = check(folder.path(), lost.as_bytes(), &["--model", "rw-register"]);
    let holds = said.lines().find_map(|line| line.split_once("still holds: ")).map(|(_, levels)| levels.to_owned());
    let holds = holds.unwrap_or_else(|| panic!("{code}: {said}"));
    assert!(code == 1 && holds.contains("causal") && holds.contains("prefix"), "{said}");
    assert!(!holds.contains("snapshot-isolation") && !holds.contains("cursor-stability"), "{said}");
}

#[test]
fn hostile_files_are_refused_in_one_line_that_names_them() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let deep = "[".repeat(200_000);
    let files: [&[u8]; 5] =
        [b"", b"\xff\xfe\x00\x01", b"{:process 0 :type", deep.as_bytes(), b"{:process 0 :type :ok :f :read :value 1}"];
    for content in files {
        let (code, said) = check(folder.path(), content, &["--model", "register"]);
        assert!(code == 64 && said.contains("history.edn") && said.lines().count() == 1, "{code}: {said}");
    }
    let empty = folder.path().join("empty");
    fs::create_dir(&empty).expect("the directory is created");
    for (path, why) in [(folder.path().join("missing"), "no such file"), (empty, "directory contains no history.jsonl")]
    {
        let (code, said) = ended(netsplit().arg("check").arg(path).args(["--model", "register"]));
        assert!(code == 64 && said.contains(why) && said.lines().count() == 1, "{code}: {said}");
    }
}

#[test]
fn a_manifest_is_judged_row_by_row_and_may_not_leave_its_folder() {
    let folder = tempfile::tempdir().expect("a temp directory");
    fs::write(folder.path().join("a.edn"), WRITE_THEN_READ.replace("READ", "2")).expect("the file is written");
    let manifest = folder.path().join("manifest.csv");
    let judged = |rows: &str| {
        fs::write(&manifest, format!("file,model,init,format,expected,levels\n{rows}")).expect("the file is written");
        ended(netsplit().args(["check", "--manifest"]).arg(&manifest))
    };
    let (code, said) =
        judged("a.edn,register,nil,edn,invalid,\na.edn,ticket-office,,edn,ok,\na.edn,register,nil,edn,unknown,\n");
    assert!(code == 0 && said.contains("1 agree, 0 disagree, 1 not scored, 1 with an unsupported model"), "{said}");
    let (code, said) = judged("a.edn,register,nil,edn,ok,\n");
    assert!(code == 1 && said.contains("DISAGREE"), "{said}");
    let saved =
        "\u{feff}My histories;;;;;\n\nFile;Model;Init;Format;Expected;Levels\na.edn;Register;nil;EDN;Invalid;\n;;;;;\n";
    fs::write(&manifest, saved).expect("the file is written");
    let (code, said) = ended(netsplit().args(["check", "--manifest"]).arg(&manifest));
    assert!(code == 0 && said.contains("1 histories: 1 agree"), "{said}");
    let (code, said) = judged("../a.edn,register,nil,edn,ok,\n");
    assert!(code == 64 && said.contains("outside the manifest's directory"), "{said}");
    let (code, said) = judged("b.edn,register,nil,edn,unknown,\n");
    assert!(code == 64 && said.contains("manifest.csv: row 1: ") && said.contains("no such file"), "{said}");
    let (code, said) = judged("a.edn,register,nil,edn,invalid,\na.edn,register,nil,edn,fine,\n");
    assert!(
        code == 64 && said.contains("row 2: unknown expected verdict `fine`; use one of: ok, invalid, unknown"),
        "{said}"
    );
    assert_eq!(judged("").0, 2, "nothing was scored");
    let (code, said) = judged("a.edn,register,what,edn,ok,\n");
    assert!(code == 64 && said.contains("row 1: "), "{said}");
    let (code, said) = ended(netsplit().args(["check", "--manifest"]).arg(folder.path()));
    assert!(code == 64 && said.contains("expected a manifest file"), "{said}");
    fs::write(&manifest, "{}").expect("the file is written");
    let (code, said) = ended(netsplit().args(["check", "--manifest"]).arg(&manifest));
    assert!(code == 64 && said.contains("no `file` column"), "{said}");
}

#[test]
fn a_format_without_times_is_held_to_no_level_of_real_time() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let path = folder.path().join("sessions.txt");
    fs::write(&path, "w 0 1\n=====\nr 0 1\n=====\nw 0 2\n=====\nr 0 1\n").expect("the file is written");
    let judged = |model: &str| ended(netsplit().args(["check", "--model", model, "--format", "awdit-test"]).arg(&path));
    let (code, said) = judged("rw-register");
    assert!(code == 64 && said.contains("has no timestamps"), "{said}");
    let (code, said) = judged("rw-register/strong-session-serializable");
    assert!(code == 0 && !said.contains("strict-serializable"), "{said}");
    assert_eq!(judged("rw-register(session)/serializable").0, 0);
}

#[test]
fn a_contested_row_is_told_and_not_scored() {
    let folder = tempfile::tempdir().expect("a temp directory");
    let lines = [
        (":invoke", "[[:w :x 1]]"),
        (":ok", "[[:w :x 1]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x 2]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x 1]]"),
    ];
    let lines = lines.map(|(kind, value)| format!("{{:process 0 :type {kind} :f :txn :value {value}}}\n"));
    fs::write(folder.path().join("a.edn"), lines.concat()).expect("the file is written");
    let manifest = folder.path().join("manifest.csv");
    let judged = |expected: &str, level: &str| {
        let levels = format!(r#""{{""serializable"":""{level}""}}""#);
        let rows = format!("file,model,init,format,expected,levels\na.edn,rw-register,,edn,{expected},{levels}\n");
        fs::write(&manifest, rows).expect("the file is written");
        ended(netsplit().args(["check", "--manifest"]).arg(&manifest))
    };
    assert_eq!(judged("invalid", "invalid").0, 0);
    assert_eq!(judged("invalid", "ok").0, 1);
    let (code, said) = judged("unknown", "ok");
    assert!(code == 2 && said.contains("not scored") && said.contains("serializable invalid, expected ok"), "{said}");
}

#[test]
fn a_conversion_script_is_printed_on_its_own_lines() {
    let folder = tempfile::tempdir().expect("a temp directory");
    for content in
        [r#"{"Input": {"LeaseGrant": null}}"#, r#"{"span_id": 1, "attributes": {}}"#, r#"{"resourceSpans": []}"#]
    {
        let (code, said) = check(folder.path(), content.as_bytes(), &[]);
        assert!(code == 64 && said.lines().count() == 4 && !said.contains("\\n"), "{said}");
        assert!(said.lines().nth(1).is_some_and(|line| line.starts_with("import csv")), "{said}");
    }
}
