//! Tests a single-node, third-party-style server that uses turmoil's sockets directly. netsplit runs the clients.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use netsplit::plan::Config;
use netsplit::prelude::*;
use netsplit::registry::Registry;
use netsplit_core::plan::case::Case;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::{TcpListener, TcpStream};

const PORT: u16 = 9000;

/// Serves requests that consist of a key and a number. A nonzero number is stored under the key. The response is the
/// key's current number, or 0 if it has none.
async fn serve() -> Result<(), NodeError> {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let values_by_key: Rc<RefCell<BTreeMap<i64, i64>>> = Rc::default();
    loop {
        let (mut stream, _) = listener.accept().await?;
        let values_by_key = values_by_key.clone();
        spawn(async move {
            while let (Ok(key), Ok(number)) = (stream.read_i64().await, stream.read_i64().await) {
                if number != 0 {
                    values_by_key.borrow_mut().insert(key, number);
                }
                let current_value = values_by_key.borrow().get(&key).copied().unwrap_or_default();
                if stream.write_i64(current_value).await.is_err() {
                    break;
                }
            }
        });
    }
}

async fn send_request(node: &str, key: i64, number: i64) -> io::Result<i64> {
    let mut stream = TcpStream::connect((node, PORT)).await?;
    stream.write_i64(key).await?;
    stream.write_i64(number).await?;
    stream.read_i64().await
}

/// A client for `serve`. The field is the request timeout.
struct RegisterClient(Duration);

impl Client for RegisterClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let key = op.key().trim_start_matches('k').parse().expect("keys are k0, k1, …");
            let response =
                tokio::time::timeout(self.0, send_request(node, key, op.number(0).unwrap_or_default())).await;
            let response = response.map_err(|_| CallError::Lost("no answer in time".into()))?;
            let number = response.map_err(|error| CallError::Lost(error.to_string()))?;
            Ok(to_history_value(Some(number).filter(|number| *number != 0)))
        })
    }
}

const SINGLE_NODE_STORE: System = System {
    offers: &[REGISTERS],
    claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
    ..System::new("alone", |_| Box::pin(serve()))
};
const WORKLOAD: Workload = read_write(|_, request_timeout| Box::new(RegisterClient(request_timeout)));

#[test]
fn a_server_that_is_never_seen_to_listen_gets_requests_before_the_first_fault() {
    let registry = Registry::builtin().with_system(&SINGLE_NODE_STORE).with_workloads(&[WORKLOAD]);
    let config = Config {
        system: SINGLE_NODE_STORE.name.into(),
        workload: WORKLOAD.name.into(),
        nemesis: "partition".into(),
        nodes: 1,
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let case = Case::generate(0, &config, &registry).unwrap();

    let history = netsplit::simulate::run(&case).unwrap().history;
    assert!(history.event(0).time < Duration::from_millis(case.schedule[0].at_ms));
}

#[test]
fn correct_single_server_under_partitions_is_valid_and_not_vacuous() {
    let exploration = netsplit::test(&SINGLE_NODE_STORE).workload(&WORKLOAD).nodes(1).nemesis("partition").seeds(0..3);
    let result = exploration.time_limit(Duration::from_secs(10)).explore();
    assert_eq!((result.valid, result.empty), (3, None));
    assert!(result.found.is_none(), "{}", result.found.expect("there is one"));
}
