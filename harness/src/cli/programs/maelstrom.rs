//! `netsplit maelstrom test`: a command line that is compatible with Maelstrom's flag names and defaults.

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::plan::{Config, to_millis};
use netsplit_core::registry::Registry;
use netsplit_programs::config_types::maelstrom::Maelstrom;
use netsplit_programs::config_types::maelstrom::options::{LatencyDistribution, Topology, WorkloadKind};
use netsplit_programs::config_types::template::Template;
use netsplit_programs::maelstrom::program;

use crate::cli::arguments::{FailFastArgument, JobsArgument, OpenArgument, SeedArguments};
use crate::cli::config::PlanSource;
use crate::cli::run::Batch;
use crate::cli::{CliError, Result, ignored_flags};

const EXAMPLES: &str = "\
Examples:
  netsplit maelstrom test -w echo --bin ./echo.py --node-count 1
  netsplit maelstrom test -w broadcast --bin ./node --time-limit 20 --rate 10
  netsplit maelstrom test -w lin-kv --bin ./kv --nemesis partition --seeds 0..20";

/// Arguments of `maelstrom`.
#[derive(clap::Args)]
pub(in crate::cli) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Run a program on every node of a simulated cluster, inject faults, and check the results
    Test(Box<TestArguments>),
}

#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
#[expect(clippy::struct_excessive_bools, reason = "each field is an independent flag")]
struct TestArguments {
    /// The workload to run
    #[arg(short, long, value_enum, default_value = "lin-kv")]
    workload: WorkloadKind,
    /// The executable or script that every node runs
    #[arg(long, value_name = "FILE")]
    bin: PathBuf,
    /// Number of nodes
    #[arg(long, default_value_t = 5)]
    node_count: usize,
    /// How long the clients send requests, in seconds of simulated time
    #[arg(long, visible_alias = "duration", value_name = "SECONDS", default_value = "60", value_parser = parse_seconds)]
    time_limit: Duration,
    /// Total number of requests per simulated second
    #[arg(long, default_value = "5", value_parser = parse_rate)]
    rate: u32,
    /// Number of clients, either in total (`10`) or per node (`4n`)
    #[arg(long, default_value = "2n")]
    concurrency: Concurrency,
    /// Mean latency between nodes, in milliseconds
    #[arg(long, value_name = "MILLIS", default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=10_000))]
    latency: u64,
    /// Distribution of message latencies
    #[arg(long, value_enum, default_value = "constant")]
    latency_dist: LatencyDistribution,
    /// Faults to inject, such as `partition` or `partition+pause` (see `netsplit list nemeses`)
    #[arg(long, default_value = "none")]
    nemesis: String,
    /// Average duration of a fault, in seconds. This is also the average time between faults
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = parse_seconds)]
    nemesis_interval: Duration,
    /// Network topology for the `broadcast` workload, which tells each node who its neighbors are
    #[arg(long, value_enum, default_value = "grid")]
    topology: Topology,
    /// Fraction of requests that must succeed: a number from 0 to 1, or `total` for all requests
    #[arg(long, value_parser = parse_availability)]
    availability: Option<u32>,
    /// Comma-separated isolation levels to check in the transaction workloads
    #[arg(long, value_delimiter = ',', default_value = "strict-serializable", value_parser = parse_isolation_level)]
    consistency_models: Vec<String>,
    /// Number of keys in use at a time in the transaction and `kafka` workloads
    #[arg(long, default_value_t = 10, value_parser = parse_positive)]
    key_count: usize,
    /// Maximum number of operations in a transaction
    #[arg(long, default_value_t = 4, value_parser = parse_positive)]
    max_txn_length: usize,
    /// Maximum number of writes to each key in the transaction and `kafka` workloads
    #[arg(long, default_value_t = 16, value_parser = parse_positive)]
    max_writes_per_key: usize,
    /// Print each node's standard error
    #[arg(long)]
    log_stderr: bool,
    /// Print each node's standard error and every message that the node sends
    #[arg(long)]
    log_net_send: bool,
    /// Print each node's standard error and every message that the node receives
    #[arg(long)]
    log_net_recv: bool,
    /// Number of runs, starting with seed 0
    #[arg(long = "test-count", value_name = "NUM", conflicts_with_all = ["seed", "seeds"], value_parser = clap::value_parser!(u64).range(1..))]
    runs: Option<u64>,
    #[command(flatten, next_help_heading = "Options that Maelstrom does not have")]
    seeds: SeedArguments,
    #[command(flatten)]
    fail_fast: FailFastArgument,
    /// Inject the faults listed in this TOML file instead of random faults
    #[arg(long, value_name = "FILE", conflicts_with = "nemesis")]
    schedule: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Report failures without shrinking them
    #[arg(long)]
    no_shrink: bool,
    /// Output directory. Each run gets its own subdirectory
    #[arg(short, long, alias = "output", value_name = "DIR", default_value = "results/runs")]
    out: PathBuf,
    #[command(flatten)]
    open: OpenArgument,
    /// Arguments to pass to the program, after `--`
    #[arg(last = true, help_heading = None)]
    args: Vec<String>,
}

/// The number of clients, either in total or per node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Concurrency {
    Total(usize),
    PerNode(usize),
}

impl std::str::FromStr for Concurrency {
    type Err = String;

    fn from_str(text: &str) -> Result<Concurrency, String> {
        let parse_count = |text: &str| text.parse().ok().filter(|count| *count > 0);
        let concurrency = match text.strip_suffix('n') {
            Some("") => Some(Concurrency::PerNode(1)),
            Some(per_node) => parse_count(per_node).map(Concurrency::PerNode),
            None => parse_count(text).map(Concurrency::Total),
        };
        concurrency.ok_or_else(|| {
            "expected a positive number of clients, such as `10`, or a number per node, such as `4n`".to_owned()
        })
    }
}

/// Parses a positive number of seconds, or a duration with a unit, such as `2m`.
fn parse_seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse::<f64>().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let duration = seconds.or_else(|| humantime::parse_duration(text).ok());
    duration
        .filter(|time| !time.is_zero())
        .ok_or_else(|| "expected a positive number of seconds, such as `20`".to_owned())
}

fn parse_rate(text: &str) -> Result<u32, String> {
    let rate = text.parse::<f64>().ok().filter(|rate| *rate > 0.0 && *rate <= 100_000.0);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range was checked above")]
    rate.map(|rate| rate.ceil() as u32).ok_or_else(|| "expected a positive number up to 100000".to_owned())
}

fn parse_positive(text: &str) -> Result<usize, String> {
    text.parse()
        .ok()
        .filter(|number| (1..=10_000).contains(number))
        .ok_or_else(|| "expected an integer from 1 to 10000".to_owned())
}

/// Parses `total` or a fraction from 0 to 1, and returns it in parts per million.
pub(in crate::cli) fn parse_availability(text: &str) -> Result<u32, String> {
    let fraction = if text == "total" { Some(1.0) } else { text.parse::<f64>().ok() };
    let fraction = fraction.filter(|fraction| (0.0..=1.0).contains(fraction));
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the fraction is between 0 and 1")]
    fraction
        .map(|fraction| (fraction * 1e6).round() as u32)
        .ok_or_else(|| "expected `total` or a number from 0 to 1".to_owned())
}

fn parse_isolation_level(text: &str) -> Result<String, String> {
    let name = text.trim();
    let known_names: Vec<_> = netsplit_checker::txn::Model::ALL.iter().map(|model| model.name()).collect();
    if known_names.contains(&name) {
        return Ok(name.to_owned());
    }
    Err(format!("expected one of {}", known_names.join(", ")))
}

pub(in crate::cli) fn maelstrom(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let Command::Test(test_args) = &arguments.command;
    test_args.warn_about_ignored_flags();
    super::require_engine()?;
    let program = program::validate_executable(&test_args.bin).map_err(CliError::usage)?;
    let command = [vec![program.path], test_args.args.clone()].concat();
    let mut cluster = test_args.options().into_cluster(&command, test_args.node_count);
    let search_path = program.search_path.map(|search_path| ("PATH".to_owned(), Template::literal(&search_path)));
    cluster.environment.extend(search_path);
    cluster.allow();
    let registry = registry.with_cluster(&cluster);
    let config = Config {
        nemesis: test_args.nemesis.clone(),
        nodes: test_args.node_count,
        clients: match test_args.concurrency {
            Concurrency::Total(clients) => clients,
            Concurrency::PerNode(clients) => clients.saturating_mul(test_args.node_count),
        },
        time_limit: test_args.time_limit,
        rate: test_args.rate,
        ..Config::for_first_system(&registry).expect("a Maelstrom cluster always has a workload")
    };
    let source = PlanSource::from_config(config, &registry)?.with_schedule(test_args.schedule.as_deref())?;
    let seeds = test_args.runs.map_or_else(|| test_args.seeds.or_first(), |count| 0..count);

    Batch {
        source,
        seeds,
        jobs: test_args.jobs,
        fail_fast: test_args.fail_fast.is_set,
        open: test_args.open,
        require_coverage: false,
        installed_programs: Vec::new(),
        out_dir: &test_args.out,
        print_log: test_args.log_stderr || test_args.log_net_send || test_args.log_net_recv,
        shrink_failures: !test_args.no_shrink,
    }
    .run()
}

impl TestArguments {
    fn warn_about_ignored_flags(&self) {
        let has_transactions = matches!(self.workload, WorkloadKind::TxnListAppend | WorkloadKind::TxnRwRegister);
        if !has_transactions {
            ignored_flags::warn(&["--consistency-models", "--max-txn-length"], "to a workload without transactions");
        }
        if !has_transactions && self.workload != WorkloadKind::Kafka {
            let context = "outside the transaction and `kafka` workloads";
            ignored_flags::warn(&["--key-count", "--max-writes-per-key"], context);
        }
        if self.workload != WorkloadKind::Broadcast {
            ignored_flags::warn(&["--topology"], "outside the `broadcast` workload");
        }

        if self.nemesis == netsplit_nemesis::NONE.name {
            ignored_flags::warn(&["--nemesis-interval"], "without the random faults of `--nemesis`");
        }
        if !crate::cli::output::prints_info() {
            ignored_flags::warn(&["--log-stderr"], "to quiet or JSON output; the run's log.txt has these lines");
        }
    }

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
            nemesis_interval_ms: to_millis(self.nemesis_interval),
            log_net_send: self.log_net_send,
            log_net_recv: self.log_net_recv,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_values_like_maelstrom() {
        assert_eq!("4n".parse(), Ok(Concurrency::PerNode(4)));
        assert_eq!("10".parse(), Ok(Concurrency::Total(10)));
        assert!("0n".parse::<Concurrency>().is_err() && "x".parse::<Concurrency>().is_err());
        assert_eq!((parse_availability("total"), parse_availability("0.995")), (Ok(1_000_000), Ok(995_000)));
        assert!(parse_availability("2").is_err());
        assert_eq!(
            (parse_seconds("20"), parse_seconds("1.5"), parse_seconds("2m")),
            (Ok(Duration::from_secs(20)), Ok(Duration::from_millis(1500)), Ok(Duration::from_mins(2)))
        );
        assert_eq!((parse_rate("0.5"), parse_rate("1000")), (Ok(1), Ok(1000)));
        assert!(parse_isolation_level("serializable").is_ok() && parse_isolation_level("serial").is_err());
    }
}
