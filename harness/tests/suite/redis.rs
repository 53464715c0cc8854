//! Tests the Redis host as a service sees it: expiry, durability, handshakes and unsupported commands.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use netsplit::drop_in::tokio::net::TcpStream;
use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::{Case, Config, schedule};
use netsplit::prelude::*;
use netsplit::registry::Registry;
use netsplit_checker::Verdict;
use netsplit_runtime::redis::encode_request;
use netsplit_runtime::system::FsyncPolicy;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::sleep;

/// A client that needs no server.
struct IdleClient;

impl Client for IdleClient {
    fn invoke<'a>(&'a mut self, _node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        let error = CallError::Refused("read-only".into());
        Box::pin(async move { if op.f == "read" { Ok(to_history_value(None)) } else { Err(error) } })
    }
}

fn create_case(faults: &str, start: fn(Node) -> NodeFuture) -> Case {
    const WORKLOAD: Workload = read_write(|_, _| Box::new(IdleClient));
    let claims = &[Claim { level: Level::Linearizable, under: &["none"], weakened: false }];
    let system =
        System { offers: &[REGISTERS], claims, redis: Some(FsyncPolicy::Always), ..System::new("probe", start) };
    let registry = Registry::new(&[]).with_system(Box::leak(Box::new(system))).with_only_workload(&WORKLOAD);
    let config = Config { system: "probe".into(), workload: WORKLOAD.name.into(), ..small_config() };
    with_faults(&config, &registry, faults)
}

fn small_config() -> Config {
    Config { nemesis: "none".into(), time_limit: Duration::from_secs(5), nodes: 1, rate: 10, ..Config::default() }
}

fn with_faults(config: &Config, registry: &Registry, faults: &str) -> Case {
    let mut case = Case::generate(0, config, registry).expect("the config is valid");
    if !faults.is_empty() {
        case.plan.schedule =
            schedule::read(faults, &case.cluster(), config.time_limit).expect("the faults are valid").schedule;
    }
    case
}

/// Sends commands, which are separated by semicolons, and logs the replies. `sleep MS` waits, and `reconnect` opens a
/// new connection.
fn send(script: &'static str) -> NodeFuture {
    Box::pin(async move {
        sleep(Duration::from_millis(50)).await;
        let mut stream = TcpStream::connect("redis:6379").await?;
        for line in script.split("; ") {
            match line.split(' ').collect::<Vec<_>>().as_slice() {
                ["sleep", ms] => sleep(Duration::from_millis(ms.parse()?)).await,
                ["reconnect"] => stream = TcpStream::connect("redis:6379").await?,
                command => {
                    let mut buffer = BytesMut::with_capacity(1024);
                    encode_request(command, &mut buffer);
                    stream.write_all_buf(&mut buffer).await?;
                    stream.read_buf(&mut buffer).await?;
                    tracing::warn!("reply {}", String::from_utf8_lossy(&buffer).trim_end().replace("\r\n", " "));
                }
            }
        }
        pending().await
    })
}

fn run(faults: &str, start: fn(Node) -> NodeFuture) -> Trial {
    Trial::run(create_case(faults, start)).expect("the run needs no program")
}

fn replies(trial: &Trial) -> Vec<&str> {
    trial.recording.log.host_lines().filter_map(|line| line.text.strip_prefix("reply ")).collect()
}

/// Returns the reason why a run is undecided.
fn reason(trial: &Trial) -> String {
    assert_eq!(trial.results.overall, Overall::Unknown);
    let Verdict::Unknown(cause) = &trial.results.verdicts[0].verdict else { panic!("{:?}", trial.results.verdicts) };
    cause.to_string()
}

#[test]
fn a_lock_can_be_taken_only_after_it_expires() {
    let trial = run("", |_| send("SET k a NX EX 1; sleep 900; SET k b NX; sleep 100; SET k c NX; GET k"));
    assert_eq!(replies(&trial), ["+OK", "$-1", "+OK", "$1 c"]);
}

#[test]
fn the_expiry_of_a_watched_key_aborts_a_transaction() {
    let trial = run("", |_| send("SETEX k 1 a; WATCH k; MULTI; sleep 1000; EXEC"));
    assert_eq!(replies(&trial), ["+OK", "+OK", "+OK", "*-1"]);
}

#[test]
fn a_restart_neither_extends_nor_shortens_a_lifetime() {
    let trial = run("[[fault]]\nat = '1s'\nfor = '2s'\npower-loss = ['redis']", |_| {
        send(
            "SETEX short 2 1; INCR short; SETEX kept 2 1; PERSIST kept; PSETEX reused 1 7; INCR reused; \
             SETEX long 10 1; sleep 4000; reconnect; MGET short kept reused; TTL long",
        )
    });
    assert_eq!(replies(&trial)[7..], ["*3 $-1 $1 1 $1 1", ":6"]);
}

#[test]
fn only_the_clock_of_the_redis_host_expires_keys() {
    for (host, expected) in [("redis", ":0"), ("n1", ":1")] {
        let skew = format!("[[fault]]\nat = '1s'\nfor = '1s'\nskew = ['{host}']\nclock = {{ jump = 60000 }}");
        let trial = run(&skew, |_| send("SETEX k 30 a; sleep 3000; EXISTS k"));
        assert_eq!(replies(&trial), ["+OK", expected], "{host}");
    }
}

#[test]
fn an_ignored_error_for_an_unsupported_command_makes_the_run_inconclusive() {
    let trial = run("", |_| send("zadd k 1 a; script load x; CLIENT PAUSE 1; SELECT 1; MULTI; SET k a IFEQ b; EXEC"));
    let reason = reason(&trial);
    assert!(reason.contains("`CLIENT PAUSE`, `SCRIPT LOAD`, `SELECT 1`, `SET IFEQ`, `ZADD`"), "{reason}");
}

#[test]
fn an_unsupported_command_hides_the_panic_that_it_causes() {
    let trial = run("", |_| {
        spawn(async {
            sleep(Duration::from_secs(1)).await;
            panic!("the script failed");
        });
        send("EVAL x 0")
    });
    assert!(trial.recording.panicked.is_some());
    assert!(reason(&trial).contains("`EVAL`"));
}

#[test]
fn handshakes_and_mistakes_do_not_affect_the_verdict() {
    let trial = run("", |_| {
        send(
            "HELLO 3 AUTH default x SETNAME y; CLIENT SETINFO LIB-NAME x; CLIENT ID; INFO server; SELECT 0; COMMAND; \
             COMMAND DOCS; CLUSTER SLOTS; NOSUCH; SCRIPT NOSUCH; SET k ifeq NOSUCH; SELECT 16",
        )
    });
    assert_eq!(replies(&trial).len(), 12);
    assert!(trial.results.was_checked());
}

#[test]
fn resp3_has_maps_sets_and_one_null() {
    let trial = run("", |_| send("HELLO 3; SADD s a; MULTI; HGETALL h; SMEMBERS s; MGET k; EXEC; RESET; GET k"));
    assert!(replies(&trial)[0].starts_with("%7 "));
    assert_eq!(replies(&trial)[6..], ["*3 %0 ~1 $1 a *1 _", "+RESET", "$-1"]);
}

#[test]
fn a_power_loss_erases_more_without_syncs_than_with_a_sync_every_second() {
    let [always, every_second, no] = ["always", "everysec", "no"].map(|fsync| {
        let config = Config { system: format!("redis:fsync={fsync}"), workload: "set".into(), ..small_config() };
        let faults = "[[fault]]\nat = '3900ms'\nfor = '100ms'\npower-loss = ['redis']";
        let trial = Trial::run(with_faults(&config, &Registry::builtin(), faults)).unwrap();

        let writes = &trial.recording.annotations.storage.disk_writes["redis"];
        writes.iter().filter(|write| write.at < Duration::from_millis(3800) && write.synced_at.is_none()).count()
    });
    assert!(always < every_second && 2 * every_second < no, "{always}, {every_second}, {no}");
}
