//! Follows the bugs of an application from commit to commit. Every job runs on a machine without approvals or caches.

use std::fs;
use std::process::Command;

use serde_json::Value as Json;

use super::Project;
use crate::program::{START_DATE, run_expecting_exit};

const CONFIG: &str = "compose = 'compose.yaml'
startup_timeout = '500ms'
settle_time = '100ms'
actions.shorten.post = '/{unique}'
always.once = { get = '/', unique = true }
eventually.stored = { get = '/', contains = 'shorten', within = '1s' }
";
const COMPOSE: &str = "services:
  web:
    image: python
    command: /usr/bin/python3 -I -S /app/links.py
    volumes: ['.:/app', /data]
    ports: [80]
    environment: { FILE_MODE: ab }
";

/// Takes the place of the installed binary, and makes the nightly runs short.
const LAUNCHER: &str = r#"#!/bin/sh
case "$*" in *'--name nightly'*) set -- "$@" --nemeses crash,stop --duration 8s --candidates 12 ;; esac
[ "$1" != campaign ] || set -- "$@" --canary-runs 1
exec "$BINARY" "$@"
"#;

const ADD_COPY: &str = "sed -i 's/COPIES = 1/COPIES = 2/' links.py";
const TRUNCATE: &str = "sed -i 's/MODE: ab/MODE: wb/' compose.yaml";
const APPEND: &str = "sed -i 's/MODE: wb/MODE: ab/' compose.yaml";
const RECORD: &str = "netsplit run netsplit.toml --schedule faults.toml --duration 3s --no-shrink";
const CALM: &str = "netsplit campaign netsplit.toml --nemeses none --duration 1s --seeds 0..2";

fn repository() -> Project {
    let project = Project::new(CONFIG)
        .with_file("compose.yaml", COMPOSE)
        .with_file("links.py", include_str!("links.py"))
        .with_file(".netsplit/tools/bin/netsplit", LAUNCHER)
        .with_file(".gitignore", "netsplit-out\nresults\n")
        .with_fault("at = '2500ms'\nfor = '200ms'\ncrash = 'web'");
    commit(&project, "start", "chmod +x .netsplit/tools/bin/netsplit; git init -q");
    project
}

#[track_caller]
fn job(project: &Project, exit_code: i32, script: &str) -> String {
    let machine = tempfile::tempdir().expect("a temporary directory can be created");
    let mut shell = Command::new("sh");
    shell.args(["-ec", &format!("PATH=$PWD/.netsplit/tools/bin:$PATH; {script}")]).current_dir(project.0.path());
    shell.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("HOME", machine.path());
    shell.env("BINARY", env!("CARGO_BIN_EXE_netsplit")).env("NETSPLIT_SEED_COUNT", "1");
    shell.env("NETSPLIT_DATE", START_DATE);
    run_expecting_exit(exit_code, &mut shell).combined_output()
}

fn commit(project: &Project, subject: &str, change: &str) {
    job(
        project,
        0,
        &format!(
            "{change}; git add -A; git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m '{subject}'"
        ),
    );
}

/// Runs the script as the generated workflow does, and describes the status of each finding and regression test.
fn night(project: &Project, number: usize, exit_code: i32) -> String {
    let workflow = project.read(".github/workflows/netsplit.yml");
    let step = |name: &str| {
        let mut commands = workflow.lines().filter_map(|line| line.trim().strip_prefix("- run: "));
        commands.find(|command| command.contains(name)).expect("the workflow has the step")
    };
    job(project, 0, "rm -rf netsplit-out/shards netsplit-out/nightly");
    for shard in ["1", "2"] {
        let command = step("shard").replace("${{ matrix.shard }}", shard).replace("${{ strategy.job-total }}", "2");
        job(project, 0, &format!("GITHUB_RUN_NUMBER={number}; {command}"));
    }
    job(project, exit_code, &format!("GITHUB_RUN_ID={number}; {}", step("merge")));
    let results: Json =
        serde_json::from_str(&project.read("netsplit-out/nightly/results.json")).expect("the results are JSON");
    let mut statuses = Vec::new();
    for (key, status) in [("new", "new"), ("still", "ongoing"), ("gone", "fixed"), ("unclear", "unclear")] {
        for change in results["since"][key].as_array().into_iter().flatten() {
            let rule = change["finding"].as_str().and_then(|title| title.split(['/', ' ']).nth(2));
            statuses.push(format!("{status} {}", rule.unwrap_or_default()));
            assert!(project.read("netsplit-out/nightly/index.html").contains(&format!(">{status}<")));
        }
    }
    statuses.extend(results["regressions"][0]["kept"].as_str().map(|status| format!("test {status}")));
    statuses.join(", ")
}

#[test]
fn ten_commits_get_the_right_status() {
    let project = repository();
    let accept =
        r#"printf '[[finding]]\nsignature="web/always/once"\nreason="x"\nuntil=2999-01-01' >netsplit-accepted.toml"#;
    let keep =
        "netsplit replay netsplit-out/nightly/findings/*stored* --keep netsplit-regressions/lost.json || [ $? = 1 ]";
    let commits = [
        ("pipeline", "netsplit init --ci github --netsplit file:///netsplit", 0, ""),
        ("bug in the code", ADD_COPY, 1, "new once"),
        ("known issue", accept, 0, "ongoing once"),
        ("bug in the Compose file", TRUNCATE, 1, "new stored, ongoing once"),
        ("regression test", keep, 1, "ongoing once, ongoing stored, test broken"),
        (
            "rename",
            "sed -i s/FILE_MODE/OPEN_MODE/ links.py compose.yaml",
            1,
            "ongoing once, ongoing stored, test broken",
        ),
        (
            "fix the code",
            "sed -i 's/COPIES = 2/COPIES = 1/' links.py; rm netsplit-accepted.toml",
            1,
            "ongoing stored, fixed once, test broken",
        ),
        ("fix the Compose file", APPEND, 0, "fixed stored, test differs"),
        ("revert", TRUNCATE, 1, "new stored, test broken"),
        ("add an action", "echo \"actions.list.get = '/'\" >>netsplit.toml", 1, "ongoing stored, test broken"),
    ];
    for (number, (subject, change, exit_code, expected)) in commits.into_iter().enumerate() {
        commit(&project, subject, change);
        assert_eq!(night(&project, number, exit_code), expected, "{subject}");
        job(&project, i32::from(expected.contains("broken") || change == ADD_COPY), "sh .ci/netsplit regressions");
        job(&project, 0, "rm -rf netsplit-out/regressions");
    }
    let output = job(&project, 0, "netsplit bisect netsplit-regressions/lost.json --good HEAD~7 --bad HEAD~4");
    assert!(output.trim_end().contains(": bug in the Compose file"), "{output}");
    job(&project, 2, "netsplit bisect netsplit-regressions/lost.json --good HEAD~1");
}

#[test]
fn a_regression_test_that_cannot_find_its_bug_does_not_pass() {
    let project = repository();
    commit(&project, "bug", TRUNCATE);
    job(&project, 1, RECORD);
    job(&project, 1, "netsplit replay --keep netsplit-regressions/lost.json");
    for (edit, exit_code, message) in [
        ("s/FILE_MODE/OTHER/", 2, "even without faults"),
        ("s/wb/wb, CLOSED: 1/; /^actions/a actions.open.post = \"/0\"", 2, "the saved `shorten` did not succeed"),
        ("s/wb/wb, DELAY: 3/; /^actions/a actions.shorten.timeout = \"60s\"", 1, "reproduces"),
        (
            "s/contains = .shorten./contains = \"add\"/; /^actions/a actions.add.post = \"/{unique}\"",
            2,
            "does not send",
        ),
        ("s/shorten/add/", 2, "action `shorten`"),
        ("s/[.]stored/.kept/", 2, "rule \"stored\""),
        ("s/web:/api:/", 2, "`web` no longer exists"),
        ("s/500ms/5s/; /^actions/a setup.get = \"/\"\\nactions.shorten.headers.size = \"{1..9}\"", 1, "reproduces"),
    ] {
        job(&project, 0, &format!("git checkout -q .; sed -i '{edit}' compose.yaml netsplit.toml"));
        let output = job(&project, exit_code, "netsplit replay netsplit-regressions/lost.json");
        assert!(output.contains(message), "{edit}: {output}");
        job(&project, 70, "netsplit campaign --renew");
    }
}

#[test]
fn a_campaign_does_not_pass_if_the_scenario_of_a_regression_test_breaks_another_rule() {
    let project = repository();
    job(&project, 1, &format!("{ADD_COPY}; {RECORD}"));
    job(&project, 1, "netsplit replay --keep netsplit-regressions/once.json");
    let output = job(&project, 2, &format!("git checkout -q links.py; {TRUNCATE}; {CALM}"));
    assert!(output.contains("web/eventually/stored"), "{output}");
}

#[test]
fn a_test_with_a_power_loss_does_not_pass_when_its_volume_becomes_shared() {
    let compose = format!("volumes: {{ data: }}\n{}", COMPOSE.replace("/data]", "'data:/data']"));
    let project =
        repository().with_file("compose.yaml", &compose).with_fault("at = '2500ms'\nfor = '200ms'\npower-loss = 'web'");
    job(&project, 1, RECORD);
    job(&project, 1, "netsplit replay --keep netsplit-regressions/lost.json");
    let backup = "  backup: { image: alpine, command: sleep 86400, volumes: ['data:/data:ro'] }\n";
    let project = project.with_file("compose.yaml", &(compose + backup));
    assert!(job(&project, 2, "netsplit replay netsplit-regressions/lost.json").contains("now shares the volume"));
}

#[test]
fn bisect_does_not_trust_a_good_commit_on_another_branch() {
    let project = repository();
    commit(&project, "bug", TRUNCATE);
    job(&project, 1, RECORD);
    commit(&project, "hotfix", &format!("git checkout -qb release; {APPEND}"));
    commit(&project, "innocent", "git checkout -q -; echo hello >README");
    let output = job(&project, 2, "netsplit bisect --good release");
    let advice = format!("with --good {}", job(&project, 0, "git rev-parse --short HEAD~2").trim());
    assert!(output.contains("common ancestor") && output.contains(&advice), "{output}");
}

#[test]
fn bisect_keeps_an_ignored_file_that_an_old_commit_tracks() {
    let project = repository();
    commit(&project, "leak", "echo old >key");
    commit(&project, "untrack", "git rm -q key; echo key >>.gitignore");
    commit(&project, "bug", &format!("echo mine >key; {TRUNCATE}"));
    job(&project, 1, RECORD);

    assert!(job(&project, 0, "netsplit bisect --good HEAD~2").contains(": bug"));
    assert_eq!(project.read("key"), "mine\n");
    job(&project, 0, "git symbolic-ref HEAD");
}

#[test]
fn a_retried_merge_is_compared_with_the_night_before() {
    let project = repository();
    commit(&project, "pipeline", "netsplit init --ci github --netsplit file:///netsplit");
    night(&project, 9, 0);
    commit(&project, "bug", ADD_COPY);
    for _attempt in 0..2 {
        assert_eq!(night(&project, 10, 1), "new once");
    }
}

#[test]
fn the_commands_of_a_finding_work_outside_the_directory_of_its_config() {
    let project = repository();
    commit(&project, "bug", &format!("{ADD_COPY}; mkdir 'my app'; git mv *.py *.yaml *.toml 'my app'"));
    job(&project, 1, &format!("cd 'my app'; {CALM} --candidates 1 --out ../night"));
    job(&project, 1, r#"CAMPAIGN=$PWD/night; eval "$(grep -e '^cd ' -e 'replay.*--run-programs' night/summary.md)""#);
}

#[test]
fn a_finding_is_not_new_after_its_service_is_renamed() {
    let project = repository();
    job(&project, 1, &format!("{ADD_COPY}; {CALM} --candidates 1 --out results/1"));
    let project = project.with_file("compose.yaml", &COMPOSE.replace("web", "api"));
    job(&project, 1, &format!("{CALM} --candidates 1 --since results/1 --out results/2"));
    assert_eq!(count_changes(&project), [Some(0), Some(1), Some(0)]);
}

#[test]
fn a_regression_test_follows_background_work_that_starts_later() {
    let project = repository().with_file("compose.yaml", &COMPOSE.replace("ab }", "ab, EMPTY_AT: 2.3 }"));
    let project = project.with_fault("at = '2500ms'\nfor = '200ms'\ncrash = 'web'");
    job(&project, 1, RECORD);
    job(&project, 1, "netsplit replay --keep netsplit-regressions/lost.json");
    job(&project, 1, "sed -i 's/AT: 2.3/AT: 5.3/' compose.yaml; netsplit replay netsplit-regressions/lost.json");
}

#[test]
fn a_regression_test_runs_in_a_subdirectory_and_without_an_extension() {
    let project = repository();
    job(&project, 1, &format!("{TRUNCATE}; {RECORD}"));
    job(&project, 1, "mkdir -p netsplit-regressions/web; netsplit replay --keep netsplit-regressions/web/lost");
    assert!(job(&project, 1, CALM).contains("reproduces"));
}

#[test]
fn a_known_server_error_or_crash_does_not_hide_that_of_another_action_or_service() {
    let accept = |project: Project, rest: &str| {
        let entry = format!("[[finding]]\nreason = 'x'\nuntil = 2999-01-01\nsignature = 'web/{rest}");
        project.with_file("netsplit-accepted.toml", &entry)
    };
    let campaign = "rm -rf results; netsplit campaign netsplit.toml --nemeses none --duration 3s --seeds 0..1 \
                    --candidates 1";
    let actions = "actions.a.put = '/'\nactions.b.put = '/'\n";
    let mut project = repository().with_file("netsplit.toml", &format!("{CONFIG}{actions}"));
    job(
        &project,
        0,
        "sed -i 's/elif is_closed.*/elif method == b\"PUT\":/; s/409/500 if time.time_ns() % 3 else 200/' links.py",
    );
    for (names, exit_code) in [("'a'", 1), ("'b'", 1), ("'a', 'b'", 0)] {
        project = accept(project, &format!("every-request-answered/server-error'\noperations = [{names}]"));
        job(&project, exit_code, campaign);
    }
    let mailer = "  mailer: { image: alpine, command: \"sh -c 'sleep 2; kill -SEGV $$$$'\" }\n";
    let mut project = repository().with_file("compose.yaml", &format!("{COMPOSE}{mailer}"));
    for (name, exit_code) in [("web", 1), ("mailer", 0)] {
        project = accept(project, &format!("no-panic/crashed'\nservices = ['{name}']"));
        job(&project, exit_code, campaign);
    }
}

/// Returns the numbers of new, ongoing and fixed findings of the second campaign.
fn count_changes(project: &Project) -> [Option<usize>; 3] {
    let results: Json = serde_json::from_str(&project.read("results/2/results.json")).expect("the results are JSON");
    ["new", "still", "gone"].map(|status| results["since"][status].as_array().map(Vec::len))
}

#[test]
fn a_night_on_which_the_application_is_dead_does_not_end_the_tracking_of_a_known_issue() {
    let project = repository();
    job(&project, 1, &format!("{ADD_COPY}; {CALM} --candidates 1 --out results/1"));
    let project = project.with_file(
        "netsplit-accepted.toml",
        "[[finding]]\nsignature = 'web/always/once'\nreason = 'x'\nuntil = 2999-01-01",
    );
    job(&project, 70, &format!("echo 1/0 >links.py; {CALM} --since results/1 --out results/2"));
    assert!(project.read("results/2/index.html").contains(">unclear<"));
    assert!(project.read("results/2/summary.md").starts_with("# netsplit campaign: could not run"));
}

#[test]
fn a_known_issue_stays_one_known_finding_when_a_new_service_renames_the_application() {
    let project = repository();
    job(
        &project,
        1,
        &format!("{ADD_COPY}; sed -i \"s,'/,'http://web/,\" netsplit.toml; {CALM} --candidates 1 --out results/1"),
    );
    let admin = COMPOSE.replace("services:\n  web", "  admin").replace("[80]", "['81:80']");
    let project = project.with_file("compose.yaml", &format!("{COMPOSE}{admin}")).with_file(
        "netsplit-accepted.toml",
        "[[finding]]\nsignature = 'web/always/once'\nreason = 'x'\nuntil = 2999-01-01",
    );
    job(&project, 0, &format!("{CALM} --candidates 1 --since results/1 --out results/2"));
    let results: Json = serde_json::from_str(&project.read("results/2/results.json")).unwrap();
    assert_eq!(
        (count_changes(&project), &results["findings"][0]["signature"]["system"]),
        ([Some(0), Some(1), Some(0)], &Json::from("admin"))
    );
}

#[test]
fn a_regression_test_whose_config_and_service_have_moved_is_not_skipped() {
    let project = repository().with_file("compose.yaml", &COMPOSE.replace("web", "api"));
    commit(&project, "bug", ADD_COPY);
    job(&project, 1, &format!("{CALM} --candidates 1 --out results/1"));
    job(&project, 1, "netsplit replay results/1/findings/* --keep netsplit-regressions/once.json");
    commit(&project, "move", "git checkout -q HEAD~1 .; git mv netsplit.toml chaos.toml");
    job(&project, 2, &CALM.replace("netsplit.toml", "chaos.toml"));
}

#[test]
fn a_regression_test_runs_only_the_config_of_the_checkout() {
    let project = repository();
    commit(&project, "bug", ADD_COPY);
    job(&project, 1, RECORD);
    job(&project, 1, "netsplit replay --keep test.json");
    job(&project, 1, "sed -i 's,/usr/bin/python3,/bin/false,' test.json; netsplit replay test.json");
    let output = job(&project, 64, "mkdir download; cp *.* download; netsplit replay download/test.json");
    assert!(output.contains("not part of this checkout"), "{output}");
}

#[test]
fn a_campaign_is_identified_by_its_code_and_not_by_its_date() {
    let project = repository();
    commit(&project, "variable", "sed -i 's/: ab/: $MODE/' compose.yaml; echo MODE=ab >.env; echo .env >>.gitignore");
    let shard = |index| format!("{CALM} --shard {index}/2 --resume --out results/{index}");
    job(&project, 0, &format!(r#"{}; sed -i 's/"date": "20../"date": "2021/' results/1/campaign.json"#, shard(1)));
    // The manifest would protect the backdated file as a user's edit.
    job(&project, 0, "rm results/1/.netsplit-files.json");
    job(&project, 0, &format!("{}; {}; netsplit merge results/1 results/2", shard(1), shard(2)));
    for change in ["echo MODE=wb >.env", "echo MODE=ab >.env; echo >>links.py", "rm -rf .git"] {
        job(&project, 0, &format!("{change}; rm -r results/2; {}", shard(2)));
        assert!(job(&project, 64, &shard(1)).contains("tested other code"));
        assert!(job(&project, 64, "netsplit merge results/1 results/2").contains("tested other code"));
    }
}

#[test]
fn secrets_are_read_again_instead_of_being_stored() {
    let project = repository().with_file("web.env", "DSN=made-up-1\n").with_file("password", "made-up-2\n");
    let compose = COMPOSE.replace("links.py", "links.py --key=${KEY:-none}")
        + "    env_file: web.env\n    secrets: [token]
  cache: { image: bitnami/redis, environment: { REDIS_PASSWORD_FILE: /run/secrets/password }, secrets: [password] }
secrets: { token: { environment: TOKEN }, password: { file: password } }";
    fs::write(project.0.path().join("compose.yaml"), compose).unwrap();
    let variables = "export KEY=made-up-3 TOKEN=made-up-4";
    job(&project, 1, &format!("{ADD_COPY}; {variables}; {CALM} --candidates 1 --out results/c"));
    job(&project, 1, "grep -r made-up results");
    let replay = "netsplit replay results/c/findings/* --run-programs";
    assert!(job(&project, 1, &format!("{variables}; {replay}")).contains("replay is identical"));
    assert!(job(&project, 64, &format!("TOKEN=made-up-4 {replay}")).contains("does not store KEY,"));
}

#[test]
fn a_password_in_a_file_that_the_program_reads_is_not_code() {
    let project = repository().with_file(".env", "DB_PASSWORD=made-up-1\nURL=db://u:made-up-1@db\nLEVEL=low\n");
    commit(&project, "dotenv", "sed -i '1i open(\"/app/.env\").read()' links.py");
    let resume = format!("{CALM} --shard 2/2 --resume --out results/c");
    job(&project, 0, &format!("{resume}; sed -i s/up-1/up-2/ .env; {resume}"));
    assert!(!project.read("results/c/code.json").contains(".env"));
    assert!(job(&project, 64, &format!("sed -i s/low/high/ .env; {resume}")).contains("LEVEL"));
}
