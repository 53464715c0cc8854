//! Runs three real Redis servers and three Sentinels. Ten clients add numbers to a set while the master is partitioned
//! for seven seconds.
//!
//! `cargo run --release -p netsplit-processes --example failover -- SEED` prints the number of lost acknowledged
//! writes, and digests of the traffic and the logs. The same seed always produces the same output.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::Path;
use std::time::{Duration, Instant};

use netsplit_processes::{Bounds, Client, Engine, Error, Network, NetworkEvent, Program};

const REDIS: &str = "/usr/bin/redis-server";
const CLIENT_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 1);
const SENTINEL_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 4);
const SENTINEL_CONFIG: &str = "protected-mode no
sentinel monitor m 10.0.0.1 6379 2
sentinel down-after-milliseconds m 1000
sentinel failover-timeout m 3000
";

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The number of writes that Redis acknowledged.
    pub acknowledged_count: usize,
    /// The number of acknowledged writes that are missing from the final set.
    pub lost_count: usize,
    /// A digest of the data that the programs sent, including its timing.
    pub traffic_digest: u64,
    /// The concatenated logs of all nodes.
    pub logs: String,
}

/// Runs the cluster in the directory `dir` and partitions the master for `partition_duration`.
pub fn run(seed: u64, dir: &Path, partition_duration: Duration) -> Result<Outcome, Error> {
    let mut network = Network::new(Engine::new(seed, dir, Bounds::default())?, seed);
    let address = |host: u8| Ipv4Addr::new(10, 0, 0, host);
    let second = Duration::from_secs(1);
    for host in 1..=3 {
        let node = network.add_node(&format!("r{host}"), address(host))?;
        let common_args =
            ["--save", "", "--protected-mode", "no", "--repl-diskless-sync-delay", "0", "--repl-timeout", "5"];
        let replica_args = ["--replicaof", "10.0.0.1", "6379"];
        network
            .engine
            .start(node, &Program::new(REDIS).args(common_args).args(replica_args.iter().filter(|_| host > 1)))?;
    }
    while network.next(2 * second)?.is_some() {}
    for host in 4..=6 {
        let node = network.add_node(&format!("s{host}"), address(host))?;
        std::fs::write(network.engine.node_dir(node).join("s.conf"), SENTINEL_CONFIG)
            .expect("the directory was created above");
        network.engine.start(node, &Program::new(REDIS).args(["s.conf", "--sentinel"]))?;
    }
    while network.next(6 * second)?.is_some() {}
    let start_time = network.engine.now();
    network.partition(
        [address(1), SENTINEL_ADDRESS, CLIENT_ADDRESS],
        start_time + 2 * second,
        start_time + 2 * second + partition_duration,
    );

    let mut pool = WriterPool {
        network,
        writers: vec![SetWriter::new(start_time); 10],
        last_value: 0,
        acknowledged_values: BTreeSet::new(),
        end_time: start_time + 30 * second,
    };
    pool.add_numbers()?;
    let final_members = pool.read_members()?;
    let logs = ["r1", "r2", "r3", "s4", "s5", "s6"].map(|name| std::fs::read_to_string(dir.join(name).join("log")));
    Ok(Outcome {
        acknowledged_count: pool.acknowledged_values.len(),
        lost_count: pool.acknowledged_values.difference(&final_members).count(),
        traffic_digest: pool.network.engine.digest(),
        logs: logs.map(Result::unwrap_or_default).concat(),
    })
}

/// A group of clients. Each client has at most one request in flight.
struct WriterPool {
    network: Network,
    writers: Vec<SetWriter>,
    last_value: usize,
    /// The values whose writes Redis acknowledged.
    acknowledged_values: BTreeSet<usize>,
    /// The time at which the clients stop writing.
    end_time: Duration,
}

#[derive(Clone)]
struct SetWriter {
    master_address: Ipv4Addr,
    connection: Option<Client>,
    /// The value being added, while the client waits for the response.
    pending_value: Option<usize>,
    /// The request to send once the connection is established.
    queued_request: Vec<u8>,
    /// The time at which the client sends its next request or times out.
    deadline: Duration,
}

impl SetWriter {
    fn new(start_time: Duration) -> SetWriter {
        SetWriter {
            master_address: Ipv4Addr::new(10, 0, 0, 1),
            connection: None,
            pending_value: None,
            queued_request: Vec::new(),
            deadline: start_time,
        }
    }
}

impl WriterPool {
    fn add_numbers(&mut self) -> Result<(), Error> {
        loop {
            let deadline = self.writers.iter().map(|writer| writer.deadline).min().unwrap_or(self.end_time);
            match self.network.next(deadline.min(self.end_time))? {
                Some(NetworkEvent::Connected(client)) => {
                    let request =
                        self.writer_index(client).map(|index| std::mem::take(&mut self.writers[index].queued_request));
                    self.network.send(client, &request.unwrap_or_default());
                }
                Some(NetworkEvent::Received(client, response)) => {
                    self.handle_response(client, &String::from_utf8_lossy(&response));
                }
                Some(NetworkEvent::Failed(client, _) | NetworkEvent::Closed(client)) => {
                    if let Some(index) = self.writer_index(client) {
                        self.disconnect(index);
                    }
                }
                Some(_) => {}
                None if self.network.engine.now() >= self.end_time => return Ok(()),
                None => {
                    for index in 0..self.writers.len() {
                        if self.writers[index].deadline <= self.network.engine.now() {
                            self.handle_deadline(index);
                        }
                    }
                }
            }
        }
    }

    fn writer_index(&self, client: Client) -> Option<usize> {
        self.writers.iter().position(|writer| writer.connection == Some(client))
    }

    /// Handles a client's deadline. The client times out if a write is pending, and otherwise adds the next number.
    fn handle_deadline(&mut self, index: usize) {
        if self.writers[index].pending_value.is_some() {
            return self.disconnect(index);
        }
        self.last_value += 1;
        self.writers[index].pending_value = Some(self.last_value);
        self.send_request(
            index,
            self.writers[index].master_address,
            6379,
            &["SADD", "k", &self.last_value.to_string()],
        );
    }

    fn send_request(&mut self, index: usize, host: Ipv4Addr, port: u16, command_args: &[&str]) {
        let writer = &mut self.writers[index];
        writer.deadline = self.network.engine.now() + Duration::from_millis(500);
        if let Some(client) = writer.connection {
            self.network.send(client, &encode_command(command_args));
        } else {
            writer.queued_request = encode_command(command_args);
            writer.connection = Some(self.network.dial(CLIENT_ADDRESS, SocketAddrV4::new(host, port)));
        }
    }

    fn handle_response(&mut self, client: Client, response: &str) {
        let Some(index) = self.writer_index(client) else { return };
        if let Some(master) = response.strip_prefix("*2\r\n").and_then(|rest| rest.lines().nth(1)) {
            self.writers[index].master_address = master.parse().expect("Sentinel returns an address");
            self.disconnect(index);
        } else if response.starts_with('-') {
            // Replicas reject writes, so query a Sentinel for the current master.
            self.disconnect(index);
            self.send_request(index, SENTINEL_ADDRESS, 26379, &["SENTINEL", "get-master-addr-by-name", "m"]);
        } else {
            self.acknowledged_values.extend(self.writers[index].pending_value.take());
            self.schedule_next_request(index);
        }
    }

    fn disconnect(&mut self, index: usize) {
        self.writers[index].pending_value = None;
        if let Some(client) = self.writers[index].connection.take() {
            self.network.close(client);
        }
        self.schedule_next_request(index);
    }

    fn schedule_next_request(&mut self, index: usize) {
        let jitter_ms = (self.last_value * 7919 + index * 104_729) % 200;
        self.writers[index].deadline = self.network.engine.now() + Duration::from_millis(jitter_ms as u64);
    }

    /// Waits for the cluster to settle, then reads the members of the set.
    fn read_members(&mut self) -> Result<BTreeSet<usize>, Error> {
        let settle_deadline = self.end_time + Duration::from_secs(10);
        while self.network.next(settle_deadline)?.is_some() {}
        let client =
            self.network.dial(Ipv4Addr::new(10, 0, 1, 2), SocketAddrV4::new(self.writers[0].master_address, 6379));
        let mut response_bytes = Vec::new();
        while let Some(event) = self.network.next(settle_deadline + Duration::from_secs(6))? {
            match event {
                NetworkEvent::Connected(_) => self.network.send(client, &encode_command(&["SMEMBERS", "k"])),
                NetworkEvent::Received(receiver, bytes) if receiver == client => response_bytes.extend(bytes),
                _ => {}
            }
        }
        Ok(String::from_utf8_lossy(&response_bytes).lines().filter_map(|line| line.parse().ok()).collect())
    }
}

/// Encodes a command in the Redis protocol (RESP).
pub fn encode_command(args: &[&str]) -> Vec<u8> {
    let array_header = format!("*{}\r\n", args.len());
    args.iter().fold(array_header, |text, word| text + &format!("${}\r\n{word}\r\n", word.len())).into_bytes()
}

fn main() -> Result<(), Error> {
    let seed = std::env::args().nth(1).and_then(|seed| seed.parse().ok()).unwrap_or(1);
    let dir = tempfile::tempdir().expect("the temporary directory is created");
    let started_at = Instant::now();
    let outcome = run(seed, dir.path(), Duration::from_secs(7))?;
    let mut log_hasher = DefaultHasher::new();
    outcome.logs.hash(&mut log_hasher);
    let Outcome { acknowledged_count: acknowledged, lost_count: lost, traffic_digest: traffic, .. } = outcome;
    println!(
        "seed {seed}: {lost} of {acknowledged} acknowledged writes lost; traffic {traffic:016x}, logs {:016x}",
        log_hasher.finish()
    );
    eprintln!("52 simulated seconds in {:.2?}", started_at.elapsed());
    Ok(())
}
