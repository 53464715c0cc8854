//! Tests a system that uses turmoil's sockets directly and sets up its own simulation. The primary acknowledges writes
//! before the replica has received them, and clients read from the replica.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use netsplit::checker::{Checker, Value, Verdict, linearizable};
use netsplit::plan::CLIENTS;
use netsplit::registry::Registry;
use netsplit::simulate::direct::{DriveError, DriveOutcome, FaultConfig, HistoryWriter, drive};
use netsplit::workloads::Op;
use netsplit_runtime::net::call::CallError;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::{TcpListener, TcpStream};
use turmoil::{Builder, Sim};

const PORT: u16 = 9000;

/// Serves a single register. A request of 0 is a read, and any other number is a write. Each response is the register's
/// current value. Writes are replicated asynchronously to `replica_host`.
async fn serve_register(replica_host: Option<&'static str>) -> Result<(), Box<dyn std::error::Error>> {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let register = Rc::new(RefCell::new(0));
    loop {
        let (mut stream, _) = listener.accept().await?;
        let register = register.clone();
        tokio::task::spawn_local(async move {
            while let Ok(request_value) = stream.read_i64().await {
                if request_value != 0 {
                    *register.borrow_mut() = request_value;
                    if let Some(replica) = replica_host {
                        tokio::task::spawn_local(send_request(replica, request_value));
                    }
                }
                let current_value = *register.borrow();
                if stream.write_i64(current_value).await.is_err() {
                    return;
                }
            }
        });
    }
}

async fn send_request(host: &'static str, request_value: i64) -> io::Result<i64> {
    let mut stream = TcpStream::connect((host, PORT)).await?;
    stream.write_i64(request_value).await?;
    stream.read_i64().await
}

/// Writes increasing numbers to the primary, and reads from `read_host` after each write.
async fn run_client(history_writer: HistoryWriter, read_host: &'static str) -> Result<(), Box<dyn std::error::Error>> {
    let mut client = history_writer.client();
    let request_with_timeout = |host, number| async move {
        let response = tokio::time::timeout(Duration::from_secs(1), send_request(host, number)).await;
        let to_lost_error = |error: &dyn ToString| CallError::Lost(error.to_string());
        response.map_err(|error| to_lost_error(&error))?.map_err(|error| to_lost_error(&error))
    };
    for number in 1..40 {
        let write = async { request_with_timeout("primary", number).await.map(|_| Value::Int(number)) };
        let _result = client.invoke("primary", &Op::new("write", [number]), write).await;
        let read = async {
            request_with_timeout(read_host, 0)
                .await
                .map(|number| if number == 0 { Value::Nil } else { Value::Int(number) })
        };
        let _result = client.invoke(read_host, &Op::new::<i64>("read", []), read).await;
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

fn run_simulation(seed: u64, nemesis: &str, read_host: &'static str) -> Result<DriveOutcome, DriveError> {
    let fault_config = FaultConfig { hosts: &["primary", "replica"], nemesis, length: Duration::from_secs(10) };
    let build_sim = |mut builder: Builder, history_writer: HistoryWriter| -> Sim<'static> {
        let mut sim = builder.tick_duration(Duration::from_millis(5)).build();
        sim.host("primary", || serve_register(Some("replica")));
        sim.host("replica", || serve_register(None));
        sim.client(CLIENTS, run_client(history_writer, read_host));
        sim
    };
    drive(seed, &fault_config, &Registry::builtin(), build_sim)
}

fn check_history(run: &DriveOutcome) -> Verdict {
    assert!(run.panicked.is_none(), "{:?}", run.panicked);
    linearizable::register().check(&run.history)
}

#[test]
fn partition_causes_stale_reads_from_the_replica_but_not_the_primary() {
    let seeds = || 0..10;
    let failing_seed = seeds()
        .find(|seed| check_history(&run_simulation(*seed, "partition", "replica").expect("it is driven")).is_invalid());
    assert!(failing_seed.is_some(), "no partition kept a write from the replica");
    for seed in seeds().take(3) {
        let run = run_simulation(seed, "partition", "primary").expect("it is driven");
        assert!(run.history.events().any(|event| event.f == "partition"), "seed {seed} has no partition");
        assert!(matches!(check_history(&run), Verdict::Valid { vacuous: None }), "seed {seed}");
    }
}

#[test]
fn history_is_deterministic_and_unsupported_nemesis_is_rejected() {
    let history_for_seed = |seed| run_simulation(seed, "partition,crash", "replica").expect("it is driven").history;
    assert_eq!(history_for_seed(3), history_for_seed(3));
    assert_eq!(run_simulation(3, "pause", "replica").err(), Some(DriveError::Refused("pause")));
}
