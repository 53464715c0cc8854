//! `netsplit maelstrom test`: what Maelstrom's users type, with the names and the defaults that they know.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Failure;
use super::config::{Source, seeds};
use super::run::Batch;
use crate::cluster::template::Template;
use crate::maelstrom::Maelstrom;
use crate::maelstrom::options::{Kind, Spread, Topology};
use crate::maelstrom::program;
use crate::plan::Config;
use crate::registry::Registry;
use crate::simulate::require_engine;

const EXAMPLES: &str = "\
Examples:
  netsplit maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 10
  netsplit maelstrom test -w broadcast --bin ./node --node-count 5 --time-limit 20 --rate 10 --nemesis partition
  netsplit maelstrom test -w lin-kv --bin ./node --nemesis partition,pause --seed 0..20
                                                        twenty runs, each of which can be replayed";

/// Arguments of `maelstrom`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Run a program as every node of a cluster, with clients and faults, and check what the clients saw
    Test(Box<Test>),
}

#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
struct Test {
    /// What the clients do
    #[arg(short, long, value_enum, default_value = "lin-kv")]
    workload: Kind,
    /// The program that every node runs
    #[arg(long, value_name = "FILE")]
    bin: PathBuf,
    /// How many nodes
    #[arg(long, default_value_t = 5)]
    node_count: usize,
    /// How long clients ask, in seconds of simulated time
    #[arg(long, default_value = "60", value_parser = seconds)]
    time_limit: Duration,
    /// Requests per second of simulated time, of all clients together
    #[arg(long, default_value = "5", value_parser = rate)]
    rate: u32,
    /// How many clients: a number, or one for every node, as in `4n`
    #[arg(long, default_value = "2n")]
    concurrency: Concurrency,
    /// The mean latency between nodes, in milliseconds
    #[arg(long, value_name = "MILLIS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=10_000))]
    latency: u64,
    /// How latencies are spread
    #[arg(long, value_enum, default_value = "constant")]
    latency_dist: Spread,
    /// Where the faults come from, joined by commas: `partition`, or any of `netsplit list nemeses`
    #[arg(long, default_value = "none")]
    nemesis: String,
    /// How many seconds there are between the beginning and the end of a fault, on average
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = seconds)]
    nemesis_interval: Duration,
    /// Which nodes `broadcast` calls neighbours
    #[arg(long, value_enum, default_value = "grid")]
    topology: Topology,
    /// The share of requests that must be answered with success: `total`, or a number from 0 to 1
    #[arg(long, value_parser = availability)]
    availability: Option<u32>,
    /// The levels of isolation that transactions are held to, joined by commas
    #[arg(long, value_delimiter = ',', default_value = "strict-serializable", value_parser = level)]
    consistency_models: Vec<String>,
    /// How many keys transactions and logs use at a time
    #[arg(long, default_value_t = 10, value_parser = positive)]
    key_count: usize,
    /// How many operations a transaction has at most
    #[arg(long, default_value_t = 4, value_parser = positive)]
    max_txn_length: usize,
    /// How often transactions and logs write a key before they take another
    #[arg(long, default_value_t = 16, value_parser = positive)]
    max_writes_per_key: usize,
    /// Print what the nodes write on their standard error
    #[arg(long)]
    log_stderr: bool,
    /// Print what the nodes log, and every message that one sends
    #[arg(long)]
    log_net_send: bool,
    /// Print what the nodes log, and every message that one receives
    #[arg(long)]
    log_net_recv: bool,
    /// How many runs, of the seeds from 0 on
    #[arg(long = "test-count", value_name = "NUM", conflicts_with = "seed", value_parser = clap::value_parser!(u64).range(1..))]
    runs: Option<u64>,
    /// A seed, or a half-open range of seeds such as `0..50`
    #[arg(help_heading = "Netsplit's own", long, default_value = "0", value_parser = seeds)]
    seed: Range<u64>,
    /// A TOML file of faults in place of drawn ones
    #[arg(help_heading = "Netsplit's own", long, value_name = "FILE", conflicts_with = "nemesis")]
    schedule: Option<PathBuf>,
    /// How many runs at a time; as many as there are cores if left out
    #[arg(help_heading = "Netsplit's own", long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Where the folders of the runs go
    #[arg(help_heading = "Netsplit's own", long, default_value = "results/runs")]
    out: PathBuf,
    /// Arguments of the program, behind `--`
    #[arg(last = true)]
    args: Vec<String>,
}

/// How many clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Concurrency {
    All(usize),
    PerNode(usize),
}

impl std::str::FromStr for Concurrency {
    type Err = String;

    fn from_str(text: &str) -> Result<Concurrency, String> {
        let number = |text: &str| text.parse().ok().filter(|number| *number > 0);
        let parsed = match text.strip_suffix('n') {
            Some("") => Some(Concurrency::PerNode(1)),
            Some(each) => number(each).map(Concurrency::PerNode),
            None => number(text).map(Concurrency::All),
        };
        parsed.ok_or_else(|| "it is a number, or one for every node such as `4n`".to_owned())
    }
}

/// Seconds, or a duration as other commands take it.
fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse::<f64>().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let parsed = seconds.or_else(|| humantime::parse_duration(text).ok());
    parsed.filter(|time| !time.is_zero()).ok_or_else(|| "it is a number of seconds above 0".to_owned())
}

fn rate(text: &str) -> Result<u32, String> {
    let rate = text.parse::<f64>().ok().filter(|rate| *rate > 0.0 && *rate <= 100_000.0);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it was just compared")]
    rate.map(|rate| rate.ceil() as u32).ok_or_else(|| "it is a number above 0, and 100000 at most".to_owned())
}

fn positive(text: &str) -> Result<usize, String> {
    text.parse().ok().filter(|number| (1..=10_000).contains(number)).ok_or_else(|| "it is a number above 0".to_owned())
}

/// In millionths.
fn availability(text: &str) -> Result<u32, String> {
    let share = if text == "total" { Some(1.0) } else { text.parse::<f64>().ok() };
    let share = share.filter(|share| (0.0..=1.0).contains(share));
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is from 0 to 1")]
    share.map(|share| (share * 1e6).round() as u32).ok_or_else(|| "it is `total`, or a number from 0 to 1".to_owned())
}

fn level(text: &str) -> Result<String, String> {
    let (name, known) = (text.trim(), netsplit_checker::txn::Model::ALL.iter().map(|model| model.name()));
    if known.clone().any(|known| known == name) {
        return Ok(name.to_owned());
    }
    Err(format!("there are {}", known.collect::<Vec<_>>().join(", ")))
}

pub(super) fn maelstrom(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let Command::Test(test) = &arguments.command;
    require_engine().map_err(Failure::harness)?;
    let program = program::find(&test.bin).map_err(Failure::wrong_use)?;
    let command = [vec![program.path], test.args.clone()].concat();
    let mut cluster = test.options().cluster(&command, test.node_count);
    let folders = program.folders.map(|folders| ("PATH".to_owned(), Template::literal(&folders)));
    cluster.environment.extend(folders);
    cluster.allow();
    let registry = registry.with_cluster(&cluster);
    let config = Config {
        nemesis: test.nemesis.clone(),
        nodes: test.node_count,
        clients: match test.concurrency {
            Concurrency::All(clients) => clients,
            Concurrency::PerNode(clients) => clients.saturating_mul(test.node_count),
        },
        time_limit: test.time_limit,
        rate: test.rate,
        ..Config::first_of(&registry).expect("a cluster is a system with a workload")
    };
    let source = Source::of(config, &registry)?.with_schedule(test.schedule.as_deref())?;
    let seeds = test.runs.map_or_else(|| test.seed.clone(), |count| 0..count);
    let out: &Path = &test.out;
    let tells_log = test.log_stderr || test.log_net_send || test.log_net_recv;
    Batch { source, seeds, jobs: test.jobs, require: false, redis_version: None, out, tells_log, shrinks: true }.run()
}

impl Test {
    fn options(&self) -> Maelstrom {
        Maelstrom {
            workload: self.workload,
            latency_ms: self.latency,
            latency_dist: self.latency_dist,
            topology: self.topology,
            availability_ppm: self.availability,
            consistency_models: self.consistency_models.clone(),
            key_count: self.key_count,
            max_txn_length: self.max_txn_length,
            max_writes_per_key: self.max_writes_per_key,
            nemesis_interval_ms: u64::try_from(self.nemesis_interval.as_millis()).unwrap_or(u64::MAX),
            log_net_send: self.log_net_send,
            log_net_recv: self.log_net_recv,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_maelstrom_reads_them() {
        assert_eq!("4n".parse(), Ok(Concurrency::PerNode(4)));
        assert_eq!("10".parse(), Ok(Concurrency::All(10)));
        assert!("0n".parse::<Concurrency>().is_err() && "x".parse::<Concurrency>().is_err());
        assert_eq!((availability("total"), availability("0.995")), (Ok(1_000_000), Ok(995_000)));
        assert!(availability("2").is_err());
        assert_eq!(
            (seconds("20"), seconds("1.5"), seconds("2m")),
            (Ok(Duration::from_secs(20)), Ok(Duration::from_millis(1500)), Ok(Duration::from_mins(2)))
        );
        assert_eq!((rate("0.5"), rate("1000")), (Ok(1), Ok(1000)));
        assert!(level("serializable").is_ok() && level("serial").is_err());
    }
}
