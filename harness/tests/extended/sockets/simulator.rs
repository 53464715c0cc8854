//! Runs the probe on the drop-in sockets, with the faults of the nemesis.

use std::sync::Mutex;
use std::time::Duration;

use netsplit::drop_in::tokio::net::{TcpListener, TcpStream};
use netsplit::nemesis::{CutKind, Fault, MessageFault, Step, Target};
use netsplit::plan::{Config, LinkLatency, Plan};
use netsplit::prelude::*;
use netsplit::registry::Registry;
use netsplit::runtime::system::Offer;
use netsplit_core::plan::case::Case;

use super::probe::{self, Observation, PORT};
use super::table::{self, FAULT_MS, ROWS, Row};

/// The observations of each client, which a node cannot return.
static OBSERVATIONS: Mutex<Vec<(String, Vec<Observation>)>> = Mutex::new(Vec::new());

const PROBE: System = System { offers: &[Offer::Pings], ..System::new("probe", |node| Box::pin(start(node))) };

/// The name of the client's node ends with the index of its row.
async fn start(node: Node) -> Result<(), NodeError> {
    if let Some(index) = node.id.strip_prefix("client") {
        let observations =
            probe::run_client(&ROWS[index.parse::<usize>()?], async || TcpStream::connect(("server", PORT)).await)
                .await;
        OBSERVATIONS.lock().unwrap().push((node.id.to_string(), observations));
        return std::future::pending().await;
    }

    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        spawn(async { drop(probe::serve(stream).await) });
    }
}

pub(super) fn observe(row: &Row) -> Vec<Observation> {
    let client = format!("client{}", ROWS.iter().position(|other| other.name == row.name).unwrap());
    let config = Config {
        system: PROBE.name.into(),
        workload: "ping".into(),
        nemesis: "none".into(),
        nodes: 2,
        latency: LinkLatency { least_ms: 5, most_ms: 5 },
        time_limit: Duration::from_secs(1),
        ..Config::default()
    };
    let case = Case::generate(0, &config, &Registry::builtin().with_system(&PROBE)).unwrap();

    let step = |(fault, end_ms): (table::Fault, u64)| Step {
        id: 0,
        at_ms: FAULT_MS,
        lasts_ms: end_ms - FAULT_MS,
        mid_sync: false,
        fault: to_fault(fault, &client),
    };
    let mut plan = Plan {
        nemesis: "schedule".into(),
        nodes: vec![client.clone(), "server".into()],
        schedule: row.fault.map(step).into_iter().collect(),
        length_ms: row.limit_ms() + 100,
        scripts: vec![Vec::new()],
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        finale_nodes: Vec::new(),
        retries_requests: false,
        past_traffic: None,
        ..case.plan.clone()
    };
    for host in plan.latencies.iter_mut().flat_map(|link| [&mut link.a, &mut link.b]) {
        *host = host.replace("n1", &client).replace("n2", "server");
    }
    netsplit::simulate::run(&case.with_plan(plan).unwrap()).unwrap();

    let mut observations = OBSERVATIONS.lock().unwrap();
    let position = observations.iter().position(|(node, _)| *node == client).expect("the client has finished");
    observations.swap_remove(position).1
}

fn to_fault(fault: table::Fault, client: &str) -> Fault {
    let (clients, servers) = (vec![client.to_owned()], vec!["server".to_owned()]);
    let hosts = vec![Target::Host("server".into())];
    match fault {
        table::Fault::Kill => Fault::Crash { hosts },
        table::Fault::PowerLoss => Fault::PowerLoss { hosts, torn_permille: 0 },
        table::Fault::Pause => Fault::Pause { hosts },
        table::Fault::Loss(permille) => Fault::Weather { hosts, mishap: MessageFault::Loss, permille },
        table::Fault::DropBoth => Fault::Cut { kind: CutKind::Drop, sides: vec![clients, servers] },
        table::Fault::DropRequests => Fault::OneWay { from: clients, to: servers },
        table::Fault::DropResponses => Fault::OneWay { from: servers, to: clients },
    }
}
