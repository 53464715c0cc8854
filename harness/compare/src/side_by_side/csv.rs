//! Produces the machine-readable tables of a comparison. An empty cell means that the value was not measured.

use std::time::Duration;

use netsplit_core::report::table::{Table, format_or_empty};
use netsplit_runtime::system::Offer;

use crate::inputs::Situation;
use crate::judge::Overall;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::metrics::observation::Observation;
use crate::metrics::stream::Downtime;
use crate::metrics::streams::{Pause, RequestKind};
use crate::plan::to_millis;
use crate::statistics::{Distribution, Share, fraction, to_ms};
use crate::table::Profile;
use crate::table::situations::Kinds;
use crate::wording::cell::format_number;

/// The most rows of one staleness curve.
const BIN_COUNT: u32 = 25;

/// The column names and the cells of one row.
#[derive(Default)]
struct Record(Vec<(String, String)>);

impl Record {
    fn put(&mut self, column: &str, cell: impl std::fmt::Display) {
        self.0.push((column.to_owned(), cell.to_string()));
    }

    fn put_optional(&mut self, column: &str, cell: Option<impl std::fmt::Display>) {
        self.put(column, format_or_empty(cell));
    }

    fn put_counts(&mut self, total_column: &str, hits_column: &str, share: Share) {
        self.put_optional(total_column, (share.runs > 0).then_some(share.total.all));
        self.put_optional(hits_column, (share.runs > 0).then_some(share.total.hits));
    }

    fn put_interval(&mut self, prefix: &str, share: Share) {
        let (low, high) = share.interval().unzip();
        self.put(&format!("{prefix}_runs"), share.runs);
        self.put(&format!("{prefix}_low"), format_number(low));
        self.put(&format!("{prefix}_high"), format_number(high));
    }

    fn put_latency(&mut self, prefix: &str, latencies: &Distribution) {
        self.put(&format!("{prefix}_requests"), latencies.request_count());
        self.put(&format!("{prefix}_runs"), latencies.run_count());
        for percent in [50, 99] {
            let [low, high] = latencies.interval(percent);
            for (suffix, time) in [("ms", latencies.percentile(percent)), ("low_ms", low), ("high_ms", high)] {
                self.put(&format!("{prefix}_p{percent}_{suffix}"), format_number(time.map(to_ms)));
            }
        }
    }
}

fn to_table(records: impl Iterator<Item = Record>) -> Table {
    let mut table = Table::default();
    for Record(entries) in records {
        let (columns, cells) = entries.into_iter().unzip();
        table.head = columns;
        table.rows.push(cells);
    }
    table
}

/// Returns the table with one row per system.
pub fn results_table(profiles: &[Profile]) -> Table {
    to_table(profiles.iter().map(|profile| {
        let mut record = headline_columns(profile);
        add_details(&mut record, profile);
        record
    }))
}

/// Returns the first columns. Scripts may rely on their positions.
fn headline_columns(profile: &Profile) -> Record {
    let valid_runs = profile.runs_with(&[Overall::Valid]);
    let latencies = profile.latencies(RequestKind::is_common);
    let mut record = Record::default();
    record.put("system", profile.label());
    record.put("nodes", profile.nodes);
    record.put("consistency", profile.consistency());
    record.put("runs", valid_runs.all);
    record.put("runs_valid", valid_runs.hits);
    record.put("runs_failed", profile.failed_runs().hits);
    record.put_counts("writes_acknowledged", "writes_lost", profile.share(LOST_WRITE));
    record.put_counts("reads", "reads_stale", profile.share(STALE_READ));
    record.put("available_majority", format_number(fraction(profile.served_on_side(true))));
    record.put("available_minority", format_number(fraction(profile.served_on_side(false))));
    record.put_optional("downtime_ms", profile.downtimes().last().map(downtime_ms));
    record.put("p50_ms", format_number(latencies.percentile(50).map(to_ms)));
    record.put("p99_ms", format_number(latencies.percentile(99).map(to_ms)));
    record
}

fn add_details(record: &mut Record, profile: &Profile) {
    record.put("service", profile.service());
    record.put("hosts", profile.hosts);
    record.put("seeds", profile.settings.seeds);
    record.put("deliberate_bug", profile.has_deliberate_bug());
    record.put_optional("claimed", profile.claim().filter(|claim| !claim.is_disclaimed).map(|claim| &claim.name));
    record.put("claim_excludes", profile.excluded_faults().join(" "));
    record.put("observed", profile.observed().name());
    record.put("anomalies", profile.anomalies().iter().map(|first| &*first.anomaly.name).collect::<Vec<_>>().join(" "));
    let unreplicated_writes = profile.unreplicated_writes();
    record
        .put_optional("writes_unreplicated", (unreplicated_writes.runs > 0).then_some(unreplicated_writes.total.hits));
    record.put_counts("aliases_contested", "aliases_duplicated", profile.share(DUPLICATE_ALIAS));
    record.put_interval("writes_lost", profile.share(LOST_WRITE));
    record.put_interval("writes_unreplicated", unreplicated_writes);
    record.put_interval("reads_stale", profile.share(STALE_READ));
    record.put_interval("aliases_duplicated", profile.share(DUPLICATE_ALIAS));
    for (name, range) in [
        ("majority", profile.side(true, |_| true)),
        ("minority", profile.side(false, |_| true)),
        ("majority_writes", profile.side(true, RequestKind::is_write)),
        ("minority_writes", profile.side(false, RequestKind::is_write)),
        ("host_down", profile.writes_during_failure()),
    ] {
        for (prefix, share) in [format!("{name}_worst"), format!("{name}_best")].into_iter().zip(range.ends()) {
            record.put_counts(&format!("{prefix}_requests"), &format!("{prefix}_served"), share);
            record.put_interval(&prefix, share);
        }
    }
    let (served, latencies) = profile.under_random_faults();
    record.put_counts("random_faults_requests", "random_faults_served", served);
    record.put_interval("random_faults", served);
    record.put_latency("under_faults", &latencies);
    record.put_optional("downtime", profile.downtimes().last().map(|pause| round_up(pause.downtime).label()));
    record.put("downtime_runs", profile.runs_in(Situation::NodeLoss).list.len());
    record.put_optional("downtime_best_seed_ms", profile.downtimes().first().map(downtime_ms));
    let kinds: [(&str, Kinds); 4] = [
        ("read", RequestKind::is_read),
        ("click", |kind| kind == RequestKind::Click),
        ("write", |kind| kind == RequestKind::Write),
        ("other", |kind| kind == RequestKind::Other),
    ];
    for (prefix, kinds) in kinds {
        let is_unsupported = kinds(RequestKind::Click) && profile.lacks(Offer::Count);
        record.put_latency(prefix, &if is_unsupported { Distribution::default() } else { profile.latencies(kinds) });
    }
    let healthy_reads = profile.healthy_runs().map(|run| run.figures.shares.stale_reads);
    record.put_counts("reads_without_faults", "reads_stale_without_faults", Share::from_runs(healthy_reads));
}

/// Rounds a pause up to a tenth of a second, as the table does.
fn round_up(downtime: Downtime) -> Downtime {
    match downtime {
        Downtime::Recovered(length) => {
            Downtime::Recovered(Duration::from_millis(to_millis(length).next_multiple_of(100)))
        }
        _ => downtime,
    }
}

fn downtime_ms(pause: &Pause) -> String {
    format!("{:.0}", pause.estimate.value)
}

/// Returns the bins of each system's staleness curve.
pub fn staleness_table(profiles: &[Profile]) -> Table {
    let mut table = Table::new(&["system", "from_ms", "to_ms", "reads", "reads_stale"]);
    for profile in profiles {
        let (width, bins) = profile.staleness().bins(BIN_COUNT);
        for (index, reads) in (0..).zip(bins).filter(|(_, reads)| reads.all > 0) {
            let bounds_ms = [index, index + 1].map(|index: u32| (width * index).as_millis().to_string());
            let counts = [reads.all, reads.hits].map(|count| count.to_string());
            table.rows.push([&[profile.label().to_owned()], &bounds_ms[..], &counts].concat());
        }
    }
    table
}

/// Returns the table with one row per run. `history_path` maps the indexes of a system and of a run to a file.
pub fn runs_table(profiles: &[Profile], history_path: &dyn Fn(usize, usize) -> String) -> Table {
    to_table(profiles.iter().enumerate().flat_map(|(column, profile)| {
        let runs = profile.observations.iter().enumerate();
        runs.map(move |(number, observation)| run_record(profile, observation, &history_path(column, number)))
    }))
}

fn run_record(
    profile: &Profile,
    Observation { run, timeline, verdict, clients, .. }: &Observation,
    history_path: &str,
) -> Record {
    let fault = timeline.faults.first().filter(|_| !run.scenario.hosts().is_empty()).map(|(period, _)| period);
    let mut record = Record::default();
    record.put("system", profile.label());
    record.put("seed", run.seed);
    let scenario = match run.scenario.situation() {
        _ if run.is_failover => "failover",
        Some(Situation::Nemesis(_)) if !run.scenario.is_random(&profile.settings) => "nemesis",
        _ => run.scenario.name(),
    };
    record.put("scenario", scenario);
    record.put("workload", &run.workload);
    record.put("nemesis", run.scenario.nemesis());
    record.put("faulty_hosts", run.scenario.hosts().join(" "));
    for (column, time) in [
        ("start_ms", Some(timeline.main_phase.start)),
        ("fault_start_ms", fault.map(|period| period.start)),
        ("fault_end_ms", fault.map(|period| period.end)),
        ("end_ms", Some(timeline.main_phase.end)),
        ("final_reads_ms", Some(timeline.final_reads_from)),
    ] {
        record.put_optional(column, time.as_ref().map(Duration::as_millis));
    }
    record.put_optional("verdict", verdict.map(Overall::as_str));
    record.put("history", history_path);
    let region_names: Vec<&str> =
        clients.0.iter().map(|client| &*profile.placement.regions.list[client.region].name).collect();
    record.put("client_regions", region_names.join(" "));

    record.put_optional("measured_from_ms", timeline.measured.as_ref().map(|period| period.start.as_millis()));
    record.put_optional("measured_until_ms", timeline.measured.as_ref().map(|period| period.end.as_millis()));
    let roles: Vec<&str> = clients.0.iter().map(|client| if client.is_probe { "probe" } else { "workload" }).collect();
    record.put("client_roles", roles.join(" "));
    record
}
