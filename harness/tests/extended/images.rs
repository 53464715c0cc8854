//! Runs the installed servers in place of their container images. The project is in `images/`.

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::program::{CommandOutput, netsplit, run_expecting_exit};

/// A config whose node starts only if the database contains the rows of its initialization scripts.
const POSTGRES_CONFIG: &str = r#"
nodes = 1
command = ["sh", "-ec", "psql -h db -U postgres -Atc 'SELECT $$total $$ || sum(id) FROM items'; exec redis-server --protected-mode no"]
port = 6379
startup_timeout = "2s"
settle_time = "100ms"
set = { add.redis = "SADD all {value}", read.redis = "SMEMBERS all" }
services.db = { image = "postgres", mounts = { "/docker-entrypoint-initdb.d" = "initdb" } }
"#;

/// Performs a short run without faults. The output, the cache and the approvals are stored in `dir`.
#[track_caller]
fn run(expected_exit_code: i32, config: &Path, dir: &TempDir) -> CommandOutput {
    let mut command = netsplit();
    command.arg("run").arg(config).args("--nemesis none --duration 1s --seed 0 --no-shrink --out runs".split(' '));
    command.current_dir(dir).env("XDG_CACHE_HOME", dir.path().join("cache")).env("XDG_STATE_HOME", dir.path());
    run_expecting_exit(expected_exit_code, &mut command)
}

#[test]
fn images_behave_as_documented() {
    let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/extended/images/netsplit.toml");
    let output = run(0, &config, &TempDir::new().unwrap()).combined_output();
    assert!(output.contains("postgres:16-alpine runs as PostgreSQL "), "{output}");
}

#[test]
fn the_cache_does_not_change_a_run_and_notices_new_scripts() {
    let dir = TempDir::new().unwrap();
    let write = |name: &str, text: &str| fs::write(dir.path().join(name), text).unwrap();
    let run_and_read_log = || {
        run(0, Path::new("netsplit.toml"), &dir);
        ["log.txt", "history.jsonl"].map(|name| fs::read_to_string(dir.path().join("runs/latest").join(name)).unwrap())
    };
    fs::create_dir(dir.path().join("initdb")).unwrap();
    write("netsplit.toml", POSTGRES_CONFIG);
    write("initdb/1.sql", "CREATE TABLE items AS SELECT 1 AS id");
    let cold_run = run_and_read_log();
    assert!(cold_run[0].contains("total 1"), "{}", cold_run[0]);
    assert_eq!(run_and_read_log(), cold_run);
    assert_eq!(fs::read_dir(dir.path().join("cache/netsplit/setup")).unwrap().count(), 1);

    write("initdb/2.sql", "SELECT no_such_column FROM items");
    let output = run(70, Path::new("netsplit.toml"), &dir).combined_output();
    assert!(output.contains("no_such_column"), "{output}");
}
