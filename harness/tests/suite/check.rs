//! Tests the exit codes and messages of `netsplit check`, and its handling of malformed files.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use netsplit_core::capsule::resolve_latest;

use crate::program::{self, netsplit};

const WRITE_THEN_READ: &str = "{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :ok :f :write :value 1}
{:process 1 :type :invoke :f :read :value nil}
{:process 1 :type :ok :f :read :value READ}
";

/// Writes `content` to `history.edn` in `dir` and runs `netsplit check` on it. Returns the exit code and the output.
fn check_history(dir: &Path, content: &[u8], extra_args: &[&str]) -> (i32, String) {
    let path = dir.join("history.edn");
    fs::write(&path, content).expect("the file is written");
    run_command(netsplit().arg("check").arg(path).args(extra_args))
}

/// Runs `command` and returns its exit code and its combined stdout and stderr.
fn run_command(command: &mut Command) -> (i32, String) {
    let result = program::run_to_completion(command);
    (result.code, result.combined_output())
}

#[test]
fn exit_codes_distinguish_valid_invalid_vacuous_and_usage_error() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let history_with_read_value = |value: &str| WRITE_THEN_READ.replace("READ", value);
    let register_args = ["--model", "register"];
    for engine in ["own", "general", "porcupine", "both"] {
        let (code, output) = check_history(
            dir.path(),
            history_with_read_value("1").as_bytes(),
            &["--model", "register", "--engine", engine],
        );
        let lines: Vec<&str> = output.lines().collect();
        assert_eq!((code, lines.len(), lines[0]), (0, 2, "valid: register (2 operations by 2 processes)"), "{engine}");
        assert!(lines[1].ends_with("history.edn: read as client=process type=type f=f value=value"), "{output}");
        let (code, output) = check_history(
            dir.path(),
            history_with_read_value("2").as_bytes(),
            &["--model", "register", "--engine", engine],
        );
        assert!(
            code == 1 && output.contains("invalid: violates register") && output.contains("#2"),
            "{engine}: {output}"
        );
    }
    let write_only_history: String = history_with_read_value("1").split_inclusive('\n').take(2).collect();
    assert_eq!(check_history(dir.path(), write_only_history.as_bytes(), &register_args).0, 2);
    let (code, output) = check_history(dir.path(), history_with_read_value("1").as_bytes(), &["--model", "registr"]);
    assert!(code == 64 && output.contains("did you mean `register`?"), "{output}");
}

#[test]
fn history_format_is_detected_or_set_by_a_flag() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let history = WRITE_THEN_READ.replace("READ", "1");
    let check_with_flag = |flag: &str, format: &str| {
        check_history(dir.path(), history.as_bytes(), &["--model", "register", flag, format])
    };
    let check_with_format = |format: &str| check_with_flag("--format", format);
    assert_eq!((check_with_flag("--input-format", "edn").0, check_with_format("edn").0), (0, 64));
    assert_eq!((check_with_flag("--input-format", "json").0, check_with_flag("--input-format", "human").0), (64, 64));
    assert!(check_with_format("human").1.starts_with("valid: register"), "{}", check_with_format("human").1);
    assert!(check_with_format("json").1.starts_with("{\"kind\":\"verdict\""), "{}", check_with_format("json").1);
    assert_eq!((check_with_format("human").0, check_with_format("json").0), (0, 0));
    assert_eq!(
        (check_with_format("csv").0, check_with_format("xml").0),
        (64, 64),
        "a wrong format, and an unknown format"
    );
}

#[test]
fn finds_the_history_in_a_store_directory_and_infers_the_model_from_the_workload() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let run_dir = dir.path().join("store/lin-kv/20260302T101112.000Z");
    fs::create_dir_all(&run_dir).expect("the directory is created");
    let tuple_history =
        WRITE_THEN_READ.replace(":value 1", ":value [7 1]").replace("nil", "[7 nil]").replace("READ", "[7 1]");
    fs::write(run_dir.join("history.edn"), tuple_history).expect("the file is written");
    fs::write(run_dir.join("results.edn"), "{:valid? true}").expect("the file is written");
    for input_path in [run_dir.clone(), run_dir.join("history.edn")] {
        let (code, output) = run_command(netsplit().arg("check").arg(input_path));
        assert!(
            code == 0 && output.contains("valid: cas-register") && output.contains("indicates the `lin-kv` workload"),
            "{output}"
        );
    }
    let (code, output) =
        run_command(netsplit().arg("check").arg(run_dir.join("results.edn")).args(["--model", "register"]));
    assert!(code == 64 && output.contains("check the history.edn in the same directory"), "{output}");
    #[cfg(unix)]
    {
        let store_dir = dir.path().join("store");
        std::os::unix::fs::symlink("lin-kv/20260302T101112.000Z", store_dir.join("latest"))
            .expect("a link can be made");
        let (code, output) = run_command(netsplit().arg("check").arg(store_dir));
        assert!(code == 0 && output.contains("indicates the `lin-kv` workload"), "{output}");
    }
}

#[test]
fn infers_the_model_from_operations_and_suggests_alternatives_to_a_wrong_model() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let history = WRITE_THEN_READ.replace("READ", "1");
    let (code, output) = check_history(dir.path(), history.as_bytes(), &[]);
    assert!(
        code == 0 && output.contains("using the model `register`") && output.contains("valid: register"),
        "{output}"
    );
    let (code, output) = check_history(dir.path(), history.as_bytes(), &["--model", "list-append"]);
    assert!(code == 64 && output.contains("`register`") && output.lines().count() == 1, "{output}");
    let unknown_op_history = history.replace(":write", ":frobnicate");
    let (code, output) = check_history(dir.path(), unknown_op_history.as_bytes(), &[]);
    assert!(code == 64 && output.contains("--model") && output.contains("`frobnicate`"), "{output}");
    assert_eq!(
        check_history(dir.path(), unknown_op_history.as_bytes(), &["--model", "register"]).0,
        2,
        "no other model fits better"
    );
}

#[test]
fn history_in_a_run_directory_uses_the_original_checkers() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let out_dir = dir.path().join("runs");
    for (system, seed, expected_exit_code) in [("ping-pong", "0", 0), ("redis-stale-cache", "0", 1)] {
        let run_args = ["run", system, "--seed", seed, "--time-limit", "10s", "--no-shrink", "--out"];
        assert_eq!(run_command(netsplit().args(run_args).arg(&out_dir)).0, expected_exit_code, "{system}");
        let (check_code, output) = run_command(netsplit().arg("check").arg(out_dir.join("latest")));
        assert!(
            check_code == expected_exit_code
                && output.contains(&format!("checkers of the original run (system `{system}`")),
            "{output}"
        );
    }
    // Without its capsule and its label, a history does not identify its original checkers. The model matters: for
    // example, a counter with stale reads is not linearizable.
    let (copy_path, history_path) =
        (dir.path().join("history.jsonl"), resolve_latest(&out_dir.join("latest/history.jsonl")));
    let history = fs::read_to_string(history_path).expect("the run wrote a history");
    fs::write(&copy_path, netsplit_core::judge::stored::Label::strip(&history)).unwrap();
    let (copy_exit_code, output) = run_command(netsplit().arg("check").arg(copy_path));
    assert!(copy_exit_code == 1 && !output.contains("checkers of the original run"), "{output}");
}

#[test]
fn reads_a_history_from_stdin() {
    let mut check_command = netsplit();
    check_command.args(["check", "-", "--model", "register"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut check_process = check_command.spawn().expect("the program was built");
    let history = WRITE_THEN_READ.replace("READ", "1");
    check_process.stdin.take().expect("stdin is piped").write_all(history.as_bytes()).expect("netsplit reads");
    let output = check_process.wait_with_output().expect("netsplit exits");
    assert_eq!((output.status.code(), output.stdout.starts_with(b"valid: register")), (Some(0), true));
}

#[test]
fn strongest_model_search_splits_key_value_tuples_by_key() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let tuple_history = WRITE_THEN_READ.replace(":value 1", ":value [7 1]").replace("nil", "[7 nil]");
    let run_check = |read_value: &str| {
        check_history(dir.path(), tuple_history.replace("READ", read_value).as_bytes(), &["--ladder"])
    };
    let (code, output) = run_check("[7 1]");
    assert!(
        code == 0 && output.contains("strongest model that holds: linearizable") && output.contains("independent"),
        "{output}"
    );
    assert!(run_check("[7 nil]").1.contains("strongest model that holds: sequential"));
}

#[test]
fn reports_the_strongest_model_that_holds() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let run_check = |read_value: &str| {
        check_history(dir.path(), WRITE_THEN_READ.replace("READ", read_value).as_bytes(), &["--ladder"])
    };
    let (code, output) = run_check("1");
    assert!(code == 0 && output.contains("strongest model that holds: linearizable"), "{output}");
    let (code, output) = run_check("nil");
    assert!(code == 0 && output.contains("strongest model that holds: sequential"), "{output}");
    let (code, output) = run_check("7");
    assert!(
        code == 1 && output.contains("strongest model that holds: none") && output.contains("never written"),
        "{output}"
    );
}

#[test]
fn checks_transactions_at_the_requested_isolation_level() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let lines = [
        (":invoke", "[[:append :x 1]]"),
        (":ok", "[[:append :x 1]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x []]]"),
    ];
    let lines = lines.map(|(kind, value)| format!("{{:process 0 :type {kind} :f :txn :value {value}}}\n")).concat();
    let run_check = |model: &str| check_history(dir.path(), lines.as_bytes(), &["--model", model]);
    assert_eq!(run_check("list-append").0, 1, "the read came after the append had returned");
    assert_eq!(run_check("list-append/serializable").0, 0);
    let (code, output) = run_check("list-append/serialisable");
    assert!(code == 64 && output.contains("serializable"), "{code}: {output}");
}

#[test]
fn reports_only_proven_isolation_levels_as_holding() {
    let dir = tempfile::tempdir().expect("a temp directory");
    // This is a lost update: both transactions read the initial value and then overwrite it.
    let update_event = |process: u8, kind: &str, value: u8| {
        format!("{{:process {process} :type {kind} :f :txn :value [[:r :x nil] [:w :x {value}]]}}\n")
    };
    let lost_update_history = [
        update_event(0, ":invoke", 1),
        update_event(1, ":invoke", 2),
        update_event(0, ":ok", 1),
        update_event(1, ":ok", 2),
    ]
    .concat();
    let (code, output) = check_history(dir.path(), lost_update_history.as_bytes(), &["--model", "rw-register"]);
    let satisfied_levels =
        output.lines().find_map(|line| line.split_once("still holds: ")).map(|(_, levels)| levels.to_owned());
    let satisfied_levels = satisfied_levels.unwrap_or_else(|| panic!("{code}: {output}"));
    assert!(code == 1 && satisfied_levels.contains("causal") && satisfied_levels.contains("prefix"), "{output}");
    assert!(
        !satisfied_levels.contains("snapshot-isolation") && !satisfied_levels.contains("cursor-stability"),
        "{output}"
    );
}

#[test]
fn rejects_malformed_files_with_a_one_line_error_naming_the_file() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let deeply_nested_edn = "[".repeat(200_000);
    let malformed_contents: [&[u8]; 5] = [
        b"",
        b"\xff\xfe\x00\x01",
        b"{:process 0 :type",
        deeply_nested_edn.as_bytes(),
        b"{:process 0 :type :ok :f :read :value 1}",
    ];
    for content in malformed_contents {
        let (code, output) = check_history(dir.path(), content, &["--model", "register"]);
        assert!(code == 64 && output.contains("history.edn") && output.lines().count() == 1, "{code}: {output}");
    }
    let empty_dir = dir.path().join("empty");
    fs::create_dir(&empty_dir).expect("the directory is created");
    for (path, expected_message) in
        [(dir.path().join("missing"), "no such file"), (empty_dir, "directory contains no history.jsonl")]
    {
        let (code, output) = run_command(netsplit().arg("check").arg(path).args(["--model", "register"]));
        assert!(code == 64 && output.contains(expected_message) && output.lines().count() == 1, "{code}: {output}");
    }
}

#[test]
fn checks_each_manifest_row_and_rejects_paths_outside_its_directory() {
    let dir = tempfile::tempdir().expect("a temp directory");
    fs::write(dir.path().join("a.edn"), WRITE_THEN_READ.replace("READ", "2")).expect("the file is written");
    let manifest_path = dir.path().join("manifest.csv");
    let run_check = |rows: &str| {
        fs::write(&manifest_path, format!("file,model,init,format,expected,levels\n{rows}"))
            .expect("the file is written");
        run_command(netsplit().args(["check", "--manifest"]).arg(&manifest_path))
    };
    let (code, output) = run_check("a.edn,register,nil,edn,invalid,\na.edn,register,nil,edn,unknown,\n");
    assert!(code == 0 && output.contains("1 agree, 0 disagree, 1 not scored"), "{output}");
    let (code, output) = run_check("a.edn,register,nil,edn,invalid,\na.edn,registr,,edn,ok,\n");
    assert!(code == 64 && output.contains("row 2: ") && output.contains("did you mean `register`?"), "{output}");
    let (code, output) = run_check("a.edn,register,nil,edn,ok,\n");
    assert!(code == 1 && output.contains("DISAGREE"), "{output}");
    let spreadsheet_export =
        "\u{feff}My histories;;;;;\n\nFile;Model;Init;Format;Expected;Levels\na.edn;Register;nil;EDN;Invalid;\n;;;;;\n";
    fs::write(&manifest_path, spreadsheet_export).expect("the file is written");
    let (code, output) = run_command(netsplit().args(["check", "--manifest"]).arg(&manifest_path));
    assert!(code == 0 && output.contains("1 histories: 1 agree"), "{output}");
    let (code, output) = run_check("../a.edn,register,nil,edn,ok,\n");
    assert!(code == 64 && output.contains("outside the manifest's directory"), "{output}");
    let (code, output) = run_check("b.edn,register,nil,edn,unknown,\n");
    assert!(code == 64 && output.contains("manifest.csv: row 1: ") && output.contains("no such file"), "{output}");
    let (code, output) = run_check("a.edn,register,nil,edn,invalid,\na.edn,register,nil,edn,fine,\n");
    assert!(
        code == 64 && output.contains("row 2: unknown expected verdict `fine`; use one of: ok, invalid, unknown"),
        "{output}"
    );
    assert_eq!(run_check("").0, 2, "nothing was scored");
    let (code, output) = run_check("a.edn,register,what,edn,ok,\n");
    assert!(code == 64 && output.contains("row 1: "), "{output}");
    let (code, output) = run_command(netsplit().args(["check", "--manifest"]).arg(dir.path()));
    assert!(code == 64 && output.contains("expected a manifest file"), "{output}");
    fs::write(&manifest_path, "{}").expect("the file is written");
    let (code, output) = run_command(netsplit().args(["check", "--manifest"]).arg(&manifest_path));
    assert!(code == 64 && output.contains("no `file` column"), "{output}");
}

#[test]
fn format_without_timestamps_is_not_checked_against_real_time_levels() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let path = dir.path().join("sessions.txt");
    fs::write(&path, "w 0 1\n=====\nr 0 1\n=====\nw 0 2\n=====\nr 0 1\n").expect("the file is written");
    let run_check = |model: &str| {
        run_command(netsplit().args(["check", "--model", model, "--input-format", "awdit-test"]).arg(&path))
    };
    let (code, output) = run_check("rw-register");
    assert!(code == 64 && output.contains("has no timestamps"), "{output}");
    let (code, output) = run_check("rw-register/strong-session-serializable");
    assert!(code == 0 && !output.contains("strict-serializable"), "{output}");
    assert_eq!(run_check("rw-register(session)/serializable").0, 0);
}

#[test]
fn manifest_row_with_unknown_verdict_is_reported_but_not_scored() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let lines = [
        (":invoke", "[[:w :x 1]]"),
        (":ok", "[[:w :x 1]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x 2]]"),
        (":invoke", "[[:r :x nil]]"),
        (":ok", "[[:r :x 1]]"),
    ];
    let lines = lines.map(|(kind, value)| format!("{{:process 0 :type {kind} :f :txn :value {value}}}\n"));
    fs::write(dir.path().join("a.edn"), lines.concat()).expect("the file is written");
    let manifest_path = dir.path().join("manifest.csv");
    let run_check = |expected_verdict: &str, expected_level_verdict: &str| {
        let levels = format!(r#""{{""serializable"":""{expected_level_verdict}""}}""#);
        let rows =
            format!("file,model,init,format,expected,levels\na.edn,rw-register,,edn,{expected_verdict},{levels}\n");
        fs::write(&manifest_path, rows).expect("the file is written");
        run_command(netsplit().args(["check", "--manifest"]).arg(&manifest_path))
    };
    assert_eq!(run_check("invalid", "invalid").0, 0);
    assert_eq!(run_check("invalid", "ok").0, 1);
    let (code, output) = run_check("unknown", "ok");
    assert!(
        code == 2 && output.contains("not scored") && output.contains("serializable invalid, expected ok"),
        "{output}"
    );
}

#[test]
fn a_conversion_script_is_printed_on_its_own_lines() {
    let dir = tempfile::tempdir().expect("a temp directory");
    for content in
        [r#"{"Input": {"LeaseGrant": null}}"#, r#"{"span_id": 1, "attributes": {}}"#, r#"{"resourceSpans": []}"#]
    {
        let (code, output) = check_history(dir.path(), content.as_bytes(), &[]);
        assert!(code == 64 && output.lines().count() == 4 && !output.contains("\\n"), "{output}");
        assert!(output.lines().nth(1).is_some_and(|line| line.starts_with("import csv")), "{output}");
    }
}

/// Writes a run directory whose log has this command line, and checks it. Returns the exit code and the output.
fn check_run(history: &str, arguments: &str, extra_args: &[&str]) -> (i32, String) {
    let dir = tempfile::tempdir().expect("a temp directory");
    let log = format!("INFO [jepsen test runner] jepsen.core: Command line:\nlein run test {arguments}\n");
    fs::write(dir.path().join("jepsen.log"), log).expect("the file is written");
    fs::write(dir.path().join("history.edn"), history).expect("the file is written");
    run_command(netsplit().arg("check").arg(dir.path()).args(extra_args))
}

/// Formats sequential operations, each given as its name, its argument and its result.
fn sequential_history(operations: &[[&str; 3]]) -> String {
    let format_operation = |[f, argument, result]: &[&str; 3]| {
        format!(
            "{{:process 0 :type :invoke :f :{f} :value {argument}}}\n{{:process 0 :type :ok :f :{f} :value {result}}}\n"
        )
    };
    operations.iter().map(format_operation).collect()
}

#[test]
fn checks_a_run_against_the_levels_that_its_log_asks_for() {
    let stale_read =
        sequential_history(&[["txn", "[[:w 1 1]]", "[[:w 1 1]]"], ["txn", "[[:r 1 nil]]", "[[:r 1 nil]]"]]);
    for (arguments, expected_code, expected_text) in [
        ("--consistency-models read-uncommitted", 0, "valid: rw-register/read-uncommitted"),
        ("--consistency-models=read-committed,serializable", 0, "valid: rw-register/serializable"),
        ("--consistency-models serializable,strong-snapshot-isolation", 1, "violates rw-register/strong-snapshot"),
        ("--isolation serializable", 0, "valid: rw-register/serializable"),
        (
            "--isolation serializable --expected-consistency-model strong-serializable",
            1,
            "requests strict-serializable",
        ),
        ("--consistency-models eventual", 64, "`eventual`, which netsplit cannot check"),
        (
            "--consistency-models read-uncommitted,bounded-staleness",
            64,
            "`bounded-staleness`, which netsplit cannot check",
        ),
        ("--rate 5", 1, "--model rw-register/LEVEL"),
    ] {
        let (code, output) = check_run(&stale_read, arguments, &[]);
        assert!(code == expected_code && output.contains(expected_text), "{arguments}: {output}");
    }
    let (code, output) = check_run(&stale_read, "--isolation serializable", &["--model", "rw-register"]);
    assert!(code == 1 && output.contains("--model rw-register/serializable"), "{output}");
}

#[test]
fn checks_the_other_guarantees_that_a_log_asks_for() {
    let overdraft = sequential_history(&[["transfer", "{:from 0}", "{:from 0}"], ["read", "nil", "{0 -1 1 11}"]]);
    let stale_count =
        sequential_history(&[["add", "1", "1"], ["read", "nil", "0"], ["add", "1", "1"], ["read", "nil", "2"]]);
    let redelivery = sequential_history(&[["enqueue", "1", "1"], ["drain", "nil", "[1 1]"]]);
    let failed_read =
        WRITE_THEN_READ.replace("READ", "1") + "{:process 2 :type :invoke :f :read} {:process 2 :type :fail :f :read}";
    for (history, passing_arguments, failing_arguments) in [
        (&overdraft, "--negative-balances --total-amount 10", "--total-amount 10"),
        (&overdraft, "--negative-balances", "--negative-balances --total-amount 9"),
        (&stale_count, "-w g-counter", "-w counter"),
        (&redelivery, "-w queue", "-w exactly-once-queue"),
        (&failed_read, "--availability 0.6", "--availability total"),
    ] {
        for (arguments, expected_code) in [(passing_arguments, 0), (failing_arguments, 1)] {
            let (code, output) = check_run(history, arguments, &[]);
            assert_eq!(code, expected_code, "{arguments}: {output}");
        }
    }
    let (_, output) = check_run(&redelivery, "", &[]);
    assert!(output.contains("valid: at-least-once-queue") && output.contains("--model total-queue"), "{output}");
    let (_, output) = check_run(&stale_count, "-w reset", &[]);
    assert!(output.contains("violates counter"), "a set's reads do not return numbers: {output}");
}

#[test]
fn finds_a_compressed_history_in_a_directory() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let run_dir = dir.path().join("latest");
    fs::create_dir(&run_dir).expect("the directory is created");
    let file = fs::File::create(run_dir.join("history.edn.gz")).expect("the file is created");
    let mut encoder = flate2::write::GzEncoder::new(file, flate2::Compression::default());
    encoder.write_all(WRITE_THEN_READ.replace("READ", "nil").as_bytes()).expect("the file is written");
    encoder.finish().expect("the file is written");
    for path in [dir.path(), &run_dir] {
        let (code, output) = run_command(netsplit().arg("check").arg(path));
        assert!(code == 1 && output.contains("stale-read"), "{output}");
    }
}

#[test]
fn strongest_model_search_does_not_skip_an_unreadable_operation() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let history = sequential_history(&[["write", "[7 1]", "[7 1]"], ["write", "2", "2"], ["read", "[7 nil]", "[7 2]"]]);
    let (code, output) = check_history(dir.path(), history.as_bytes(), &["--ladder"]);
    assert!(code == 2 && output.contains("#2"), "{output}");
}

#[test]
fn a_history_in_which_nothing_was_written_is_inconclusive() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let failed_write = WRITE_THEN_READ.replacen(":ok", ":fail", 1);
    let timed_out_write = WRITE_THEN_READ.replacen(":ok", ":info", 1);
    let read_only_txn = "{:process 0 :type :invoke :f :txn :value [[:r 1 nil]]}\n\
                         {:process 0 :type :ok :f :txn :value [[:r 1 nil]]}\n";
    for (history, args, expected_code) in [
        (failed_write.replace("READ", "nil"), &["--model", "register"][..], 2),
        (failed_write.replace("READ", "nil"), &["--model", "sequential"], 2),
        (failed_write.replace("READ", "nil"), &["--ladder"], 2),
        (failed_write.replace("READ", "0"), &["--init", "0"], 2),
        (WRITE_THEN_READ.replace("READ", "1"), &["--init", "1"], 2),
        (failed_write.replace("READ", "0").replace(":write", ":inc"), &["--model", "counter"], 2),
        (failed_write.replace("READ", "[]").replace(":write", ":add"), &["--model", "set-lin"], 2),
        (failed_write.replace("READ", "1"), &["--model", "register"], 1),
        (timed_out_write.replace("READ", "nil"), &["--model", "register"], 2),
        (timed_out_write.replace("READ", "1"), &["--model", "register"], 0),
        (WRITE_THEN_READ.replace(":value 1", "").replace("READ", "nil"), &["--model", "register"], 2),
        (read_only_txn.to_owned(), &["--model", "list-append"], 2),
        (read_only_txn.to_owned(), &["--model", "rw-register"], 2),
        ("r(1,0,1,1)\n".to_owned(), &["--model", "rw-register(session)/causal"], 2),
    ] {
        let (code, output) = check_history(dir.path(), history.as_bytes(), args);
        assert!(code == expected_code && !output.contains("still holds"), "{args:?}: {output}\n{history}");
    }
}

#[test]
fn transactions_without_invocations_are_checked_without_real_time() {
    let dir = tempfile::tempdir().expect("a temp directory");
    for (model, write) in [("list-append", "append"), ("rw-register", "w")] {
        let write_skew = format!(
            "{{:type :ok :f :txn :value [[:r 1 nil] [:{write} 2 1]] :process 0}}\n\
             {{:type :ok :f :txn :value [[:r 2 nil] [:{write} 1 1]] :process 1}}\n"
        );
        let expected_model = format!("{model}/strong-session-serializable");
        for (args, expected_code) in [(&[][..], 1), (&["--model", model], 64)] {
            let (code, output) = check_history(dir.path(), write_skew.as_bytes(), args);
            assert!(code == expected_code && output.contains(&expected_model), "{output}");
        }
    }
}

#[test]
fn a_verdict_that_differs_from_the_results_of_the_run_is_reported() {
    let dir = tempfile::tempdir().expect("a temp directory");
    for (read_value, recorded, differs) in [
        ("1", "true", false),
        ("1", "false", true),
        ("1", ":unknown", true),
        ("2", "true", true),
        ("2", "false", false),
    ] {
        let results = format!("{{:stats {{:valid? true}}, :valid? {recorded}}}");
        fs::write(dir.path().join("results.edn"), results).expect("the file is written");
        let (code, output) = check_history(dir.path(), WRITE_THEN_READ.replace("READ", read_value).as_bytes(), &[]);
        assert_eq!((code, output.contains("results.edn")), (i32::from(read_value != "1"), differs), "{output}");
    }
}

#[test]
fn names_and_rejections_are_interpreted_when_another_tool_writes_the_native_format() {
    let dir = tempfile::tempdir().expect("a temp directory");
    for (expected_value, expected_code) in [(4, 0), (3, 1)] {
        let cas_argument = format!("[{expected_value},2]");
        let operations = [("Put", "3", "3"), ("CAS", &cas_argument, "false"), ("Get", "null", "3")];
        let events = operations.iter().flat_map(|(f, argument, result)| [("invoke", f, argument), ("ok", f, result)]);
        let lines = events.enumerate().map(|(index, (kind, f, value))| {
            format!(r#"{{"index":{index},"time":{index},"process":0,"type":"{kind}","f":"{f}","value":{value}}}"#)
        });
        let history = lines.collect::<Vec<_>>().join("\n");
        let (code, output) = check_history(dir.path(), history.as_bytes(), &["--input-format", "jsonl"]);
        assert_eq!(code, expected_code, "{output}");
    }
}

#[test]
fn increments_that_return_the_count_are_checked_for_linearizability_by_default() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let table = "start,end,f,value,result\n1,4,inc,1,2\n2,5,inc,1,2\n6,7,read,,2\n";
    let (code, output) = check_history(dir.path(), table.as_bytes(), &[]);
    assert!(code == 1 && output.contains("violates counter-lin"), "{output}");
}

#[test]
fn a_question_names_the_option_that_settles_it_and_a_manifest_stores_that_option() {
    let dir = tempfile::tempdir().expect("a temp directory");
    let table = "start,end,f,sku,value\n1,2,write,a,1\n3,4,write,b,2\n5,6,read,a,1\n7,8,read,b,2\n";
    let (code, output) = check_history(dir.path(), table.as_bytes(), &[]);
    assert!(code == 2 && output.contains("valid with --field key=sku, and invalid with --field key=none"), "{output}");
    for (setting, expected_code) in [("key=sku", 0), ("key=none", 1), ("key=skew", 64), ("kye=sku", 64)] {
        let (code, output) = check_history(dir.path(), table.as_bytes(), &["--field", setting]);
        assert_eq!(code, expected_code, "{setting}: {output}");
    }

    let manifest_path = dir.path().join("manifest.csv");
    let rows = "file,model,fields,expected\nhistory.edn,register,key=sku,ok\nhistory.edn,register,key=none,invalid\n";
    fs::write(&manifest_path, rows).expect("the file is written");
    let (code, output) = run_command(netsplit().args(["check", "--manifest"]).arg(&manifest_path));
    assert!(code == 0 && output.contains("2 agree, 0 disagree"), "{output}");
}
