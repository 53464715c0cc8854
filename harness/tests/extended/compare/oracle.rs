//! Recomputes every cell of a comparison from the saved histories by brute force. This file follows the definitions in
//! the manual, and uses none of netsplit's code.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

pub(super) type Row = BTreeMap<String, String>;

/// Stands for any cell which says that requests stop while a host is down.
pub(super) const STOPS: &str = "stops";

const MS: u64 = 1_000_000;

pub(super) fn read_rows(path: &Path) -> Vec<Row> {
    csv::Reader::from_path(path)
        .expect("the file exists")
        .deserialize()
        .map(|row| row.expect("the row is valid"))
        .collect()
}

#[derive(Clone)]
struct Request {
    f: String,
    key: String,
    node: String,
    process: u64,
    argument: Value,
    result: Value,
    outcome: String,
    /// The line numbers of the invocation and the completion.
    lines: (usize, usize),
    sent: u64,
    done: u64,
}

impl Request {
    fn is_ok(&self) -> bool {
        self.outcome == "ok"
    }

    fn is_acknowledged_write(&self) -> bool {
        self.f != "read" && self.is_ok() && self.result.get("refused").is_none()
    }

    fn is_update(&self) -> bool {
        !["read", "create", "claim"].contains(&&*self.f) && self.result.get("refused").is_none()
    }

    fn repeats(&self, earlier: &Request) -> bool {
        let is_same = (&self.f, &self.key, &self.argument) == (&earlier.f, &earlier.key, &earlier.argument);
        is_same && earlier.outcome == "fail" && earlier.done == self.sent
    }

    fn precedes(&self, other: &Request) -> bool {
        self.lines.1 < other.lines.0
    }

    /// Returns whether the request proves that its register has had `value`.
    fn reveals(&self, value: &Value) -> bool {
        if self.f == "read" {
            self.is_ok() && self.result == *value
        } else {
            self.is_acknowledged_write() && self.argument == *value
        }
    }
}

/// Lets each request that went to several nodes end with its last attempt.
fn merge_attempts(attempts: Vec<Request>) -> Vec<Request> {
    let mut requests: Vec<Request> = Vec::new();
    for attempt in attempts {
        match requests.iter_mut().rfind(|earlier| earlier.process == attempt.process) {
            Some(earlier) if attempt.repeats(earlier) => {
                *earlier = Request { sent: earlier.sent, ..attempt };
            }
            _ => requests.push(attempt),
        }
    }
    requests
}

#[derive(Clone)]
struct Run {
    row: Row,
    requests: Vec<Request>,
    /// The positions in `requests` of each key.
    positions: BTreeMap<String, Vec<usize>>,
    has_faults: bool,
    /// The keys to which the clients of the workload sent requests.
    workload_keys: BTreeSet<String>,
    is_example: bool,
}

impl Run {
    fn load(dir: &Path, row: Row) -> Run {
        let text = std::fs::read_to_string(dir.join(&row["history"])).expect("the history was saved");
        let events: Vec<Value> =
            text.lines().map(|line| serde_json::from_str(line).expect("the line is JSON")).collect();
        let mut requests = Vec::new();
        for (line, event) in events.iter().enumerate().filter(|(_, event)| event["type"] == "invoke") {
            let Some(process) = event["process"].as_u64() else { continue };
            let end =
                (line + 1..events.len()).find(|end| events[*end]["process"] == process).expect("the request ends");
            let string = |value: &Value| value.as_str().unwrap_or_default().to_owned();
            let time = |event: &Value| event["time"].as_u64().expect("the event has a time");
            requests.push(Request {
                f: string(&event["f"]),
                key: string(&event["key"]),
                node: string(&event["node"]),
                process,
                argument: event["value"].clone(),
                result: events[end]["value"].clone(),
                outcome: string(&events[end]["type"]),
                lines: (line, end),
                sent: time(event),
                done: time(&events[end]),
            });
        }

        let has_faults = events.iter().any(|event| event["process"] == "nemesis");
        let mut run = Run {
            row,
            requests,
            positions: BTreeMap::new(),
            has_faults,
            workload_keys: BTreeSet::new(),
            is_example: false,
        };
        if ["host-failure", "failover"].contains(&&*run.row["scenario"]) {
            // A load balancer sends nothing to a node that is down.
            let (host, failed_at) = (run.row["faulty_hosts"].clone(), run.time("fault_start_ms"));
            run.requests.retain(|request| request.node != host || request.sent < failed_at);
        }
        for (position, request) in run.requests.iter().enumerate() {
            run.positions.entry(request.key.clone()).or_default().push(position);
        }

        let roles: Vec<&str> = run.row["client_roles"].split_whitespace().collect();
        let is_in_workload = |request: &&Request| {
            let role = roles.iter().cycle().nth(usize::try_from(request.process).expect("the number is small"));
            role.is_none_or(|role| {
                *role == "workload" && (run.time("start_ms")..run.time("end_ms")).contains(&request.sent)
            })
        };
        run.workload_keys = run.requests.iter().filter(is_in_workload).map(|request| request.key.clone()).collect();
        run
    }

    /// Returns the run as if its probes were part of the workload.
    fn as_example(&self) -> Run {
        Run { workload_keys: self.positions.keys().cloned().collect(), is_example: true, ..self.clone() }
    }

    /// Returns a run in which a host stays down, with the reads at its end as the final reads of the earlier writes.
    fn as_loss(&self) -> Run {
        let mut run = self.clone();
        run.row.insert("final_reads_ms".into(), self.row["measured_until_ms"].clone());
        for write in
            run.requests.iter_mut().filter(|write| write.f != "read" && write.sent >= self.time("fault_start_ms"))
        {
            "info".clone_into(&mut write.outcome);
        }
        run
    }

    /// Returns the run as the users saw it, for figures that look at no key.
    fn with_merged_attempts(&self) -> Run {
        Run { requests: merge_attempts(self.requests.clone()), positions: BTreeMap::new(), ..self.clone() }
    }

    fn time(&self, column: &str) -> u64 {
        self.row[column].parse::<u64>().expect("the column is a number") * MS
    }

    fn workload(&self) -> impl Iterator<Item = &Request> {
        self.requests.iter().filter(|request| self.workload_keys.contains(&request.key) && request.f != "claim")
    }

    fn same_key<'a>(&'a self, request: &'a Request) -> impl Iterator<Item = &'a Request> {
        self.positions[&request.key].iter().map(|position| &self.requests[*position])
    }

    fn misses(&self, read: &Request, write: &Request) -> bool {
        match &*self.row["workload"] {
            "ping" => {
                let pings = self
                    .same_key(write)
                    .filter(|other| other.is_acknowledged_write() && other.lines.1 <= write.lines.1);
                read.result.as_u64() < Some(pings.count() as u64)
            }
            "set" => !read.result.as_array().expect("a set is a list").contains(&write.argument),
            _ if read.result == write.argument => false,
            _ => {
                read.result.is_null()
                    || self.same_key(read).any(|other| other.reveals(&read.result) && other.precedes(write))
            }
        }
    }

    /// A final read counts only as an example.
    fn stale_reads(&self) -> Vec<bool> {
        let is_stale = |read: &Request| {
            let earlier = || self.same_key(read).filter(|other| other.precedes(read));
            if self.row["workload"] == "ping" {
                return earlier().any(|other| other.is_acknowledged_write() && self.misses(read, other));
            }
            let mut writes = self.same_key(read).filter(|write| write.f != "read" && write.outcome != "fail");
            writes.any(|write| earlier().any(|other| other.reveals(&write.argument)) && self.misses(read, write))
        };
        let reads = self.workload().filter(|read| read.f == "read" && read.is_ok() && self.row["workload"] != "set");
        reads.filter(|read| self.is_example || read.sent < self.time("final_reads_ms")).map(is_stale).collect()
    }

    /// Returns the longest time from the acknowledgment of a write to a read that missed it.
    fn stale_age_ns(&self) -> Option<u64> {
        let mut ages = Vec::new();
        for read in self.requests.iter().filter(|read| read.f == "read" && read.is_ok()) {
            let writes = self.same_key(read).filter(|write| write.is_acknowledged_write() && write.precedes(read));
            ages.extend(writes.filter(|write| self.misses(read, write)).map(|write| read.sent - write.done));
        }
        ages.into_iter().max()
    }

    /// Returns, for each acknowledged write, whether each final read misses it.
    fn final_misses(&self) -> Vec<Vec<bool>> {
        let misses_of = |write| {
            let reads = self.same_key(write).filter(|read| read.is_ok() && read.sent >= self.time("final_reads_ms"));
            reads.map(|read| self.misses(read, write)).collect::<Vec<bool>>()
        };
        self.workload()
            .filter(|write| write.is_acknowledged_write())
            .map(misses_of)
            .filter(|misses| !misses.is_empty())
            .collect()
    }

    fn duplicate_aliases(&self) -> Vec<bool> {
        let mut claims: BTreeMap<&str, Vec<bool>> = BTreeMap::new();
        for claim in self.requests.iter().filter(|request| request.f == "claim") {
            claims.entry(&claim.key).or_default().push(claim.is_acknowledged_write());
        }
        claims.values().filter(|rivals| rivals.len() > 1).map(|rivals| hits(rivals) > 1).collect()
    }

    fn succeeded(&self, request: &Request) -> bool {
        request.is_ok() && request.done < self.time("fault_end_ms")
    }

    /// Returns the outcomes of the requests from the time in `from_column` until the clients stopped.
    fn served_during_fault(&self, from_column: &str, is_selected: impl Fn(bool, &Request) -> bool) -> Vec<bool> {
        let window = self.time(from_column)..self.time("measured_until_ms");
        let is_faulty = |request: &Request| self.row["faulty_hosts"].split(' ').any(|host| host == request.node);
        let requests = self
            .requests
            .iter()
            .filter(|request| window.contains(&request.sent) && is_selected(is_faulty(request), request));
        requests.map(|request| self.succeeded(request)).collect()
    }

    /// Returns the pause of the plain reads or of the updates.
    fn pause(&self, is_read: bool) -> Pause {
        let [start, middle, end] =
            ["fault_start_ms", "measured_from_ms", "measured_until_ms"].map(|name| self.time(name));
        let has_links = self.row["workload"] == "retarget";
        let is_plain_read = |request: &Request| request.f == "read" && !(has_links && request.argument.is_null());
        let is_measured = |request: &&Request| if is_read { is_plain_read(request) } else { request.is_update() };
        let sent_from =
            |time: u64| self.requests.iter().filter(is_measured).filter(move |request| request.sent >= time);
        let in_fault = |time: u64| sent_from(time).filter(|request| request.sent < end);

        // The default fault has 50 steady requests, which visit all of their keys in seven intervals.
        let steady_interval = (4000 / 50) * MS;
        let failures = in_fault(start).filter(|request| !self.succeeded(request));
        let last_failure = failures.map(|request| request.sent).max().unwrap_or(start);
        if in_fault(middle.midpoint(end)).all(|request| !self.succeeded(request)) {
            return Pause::UntilRestart;
        } else if last_failure + 7 * steady_interval >= end {
            return Pause::Partly;
        }

        let next_success =
            |time| sent_from(time).filter(|request| self.succeeded(request)).map(|request| request.done).min();
        let waits = in_fault(start).map(|request| next_success(request.sent).unwrap_or(end) - request.sent);
        let longest_wait = waits.max().expect("a request was sent");

        let late_successes = in_fault(middle).filter(|request| self.succeeded(request));
        let latencies_ms: Vec<u64> = late_successes.map(|request| (request.done - request.sent) / MS).collect();
        let interval = if has_links { steady_interval } else { 500 * MS };
        let normal_wait = interval + 2 * u64::from(percentile(&latencies_ms, 90)) * MS;
        Pause::Ms((last_failure - start).max(if longest_wait > normal_wait { longest_wait } else { 0 }) / MS)
    }

    fn is_after_warm_up(&self, request: &Request) -> bool {
        ((4 * self.time("start_ms") + self.time("end_ms")) / 5..self.time("end_ms")).contains(&request.sent)
    }

    fn latencies(&self, is_selected: &dyn Fn(&Request) -> bool) -> Vec<u64> {
        let mut connections = BTreeSet::new();
        let first_lines: BTreeSet<usize> = (self.requests.iter())
            .filter_map(|request| connections.insert((request.process, &request.node)).then_some(request.lines.0))
            .collect();
        let is_timed = |request: &Request| self.has_faults || !first_lines.contains(&request.lines.0);
        let requests = self.requests.iter().filter(|request| request.is_ok() && self.is_after_warm_up(request));
        requests
            .filter(|request| is_selected(request) && is_timed(request))
            .map(|request| (request.done - request.sent) / MS)
            .collect()
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Pause {
    Ms(u64),
    Partly,
    UntilRestart,
}

fn percentile(times_ms: &[u64], percent: usize) -> u32 {
    let count_within = |ms: u32| times_ms.iter().filter(|time| **time <= u64::from(ms)).count();
    (0..60_000).find(|ms| 100 * count_within(*ms) >= percent * times_ms.len()).expect("the maximum qualifies")
}

fn hits(items: &[bool]) -> usize {
    items.iter().filter(|item| **item).count()
}

fn float(count: usize) -> f64 {
    f64::from(u32::try_from(count).expect("the count is small"))
}

/// The expected results for one system.
#[derive(Default)]
pub(super) struct Expected {
    /// The text of each cell of the table, without thousands separators.
    pub(super) cells: BTreeMap<&'static str, String>,
    /// The number in each column of the CSV file.
    pub(super) numbers: BTreeMap<String, f64>,
    /// The `downtime` column.
    pub(super) downtime_label: String,
    /// The age of the oldest stale read of a link in the runs without faults.
    pub(super) stale_age_ns: Option<u64>,
}

impl Expected {
    /// Adds the counts of a share, and finds its Wilson interval by trying every candidate in a score test.
    fn add_share(
        &mut self,
        prefix: &str,
        [hits_column, total_column]: [&str; 2],
        runs: &[Vec<bool>],
    ) -> (usize, usize) {
        let items = runs.concat();
        let run_count = float(runs.iter().filter(|run| !run.is_empty()).count());
        self.numbers.insert(format!("{prefix}_runs"), run_count);
        if !items.is_empty() {
            let share = float(hits(&items)) / float(items.len());
            let candidates = (0..=100_000).map(|step| f64::from(step) / 100_000.0);
            let plausible: Vec<f64> =
                candidates.filter(|p| (share - p).powi(2) * run_count <= 3.841_46 * p * (1.0 - p)).collect();
            self.numbers.insert(format!("{prefix}_low"), plausible[0]);
            self.numbers.insert(format!("{prefix}_high"), plausible[plausible.len() - 1]);
            self.numbers.insert(hits_column.into(), float(hits(&items)));
            self.numbers.insert(total_column.into(), float(items.len()));
        }
        (hits(&items), items.len())
    }

    /// Counts an anomaly in `runs`. If it has no example there but one in `other_runs`, that example counts as one more run.
    fn add_count(
        &mut self,
        label: &'static str,
        columns: [&str; 2],
        [runs, other_runs]: [&[&Run]; 2],
        measure: fn(&Run) -> Vec<bool>,
    ) {
        let mut runs: Vec<Vec<bool>> = runs.iter().map(|run| measure(run)).collect();
        if hits(&runs.concat()) == 0 && other_runs.iter().any(|run| measure(&run.as_example()).contains(&true)) {
            runs.push(vec![true]);
        }

        let (count, total) = self.add_share(columns[0], columns, &runs);
        self.cells.extend((total > 0).then(|| (label, format!("{count} of {total}"))));
    }

    fn add_range(&mut self, label: &'static str, prefix: &str, runs: &[&Run], measure: fn(&Run) -> Vec<bool>) {
        let mut by_seed: BTreeMap<&str, Vec<Vec<bool>>> = BTreeMap::new();
        for run in runs {
            by_seed.entry(&run.row["seed"]).or_default().extend(Some(measure(run)).filter(|items| !items.is_empty()));
        }
        let share = |run: &Vec<bool>| float(hits(run)) / float(run.len());
        for runs in by_seed.values_mut() {
            runs.sort_by(|a, b| share(a).total_cmp(&share(b)));
        }
        let worst: Vec<_> = by_seed.values().filter_map(|runs| runs.first().cloned()).collect();
        let best: Vec<_> = by_seed.values().filter_map(|runs| runs.last().cloned()).collect();
        let [low, high] = [("worst", worst), ("best", best)].map(|(end, runs)| {
            let prefix = format!("{prefix}_{end}");
            let (served, total) =
                self.add_share(&prefix, [&format!("{prefix}_served"), &format!("{prefix}_requests")], &runs);
            (100 * served / total).max(served.min(1))
        });
        self.cells.insert(label, if low == high { format!("{low}%") } else { format!("{low}–{high}%") });
    }

    fn add_downtime(&mut self, failures: &[&Run]) {
        let pauses = failures.iter().flat_map(|run| [false, true].map(|is_read| run.pause(is_read)));
        let pause = pauses.max().expect("a host failed");
        let (pause_ms, number) = match pause {
            Pause::Ms(ms) => (ms, f64::from(u32::try_from(ms).expect("the failure is short"))),
            _ => (0, f64::INFINITY),
        };

        let samples = failures.iter().map(|run| &run.row["seed"]).collect::<BTreeSet<_>>().len();
        let is_one_sample = samples == 1;
        let suffix = if is_one_sample { String::new() } else { format!(", worst of {samples}") };
        let (prefix, tenths) =
            if is_one_sample { ("≥ ", (pause_ms / 100).max(1)) } else { ("", pause_ms.div_ceil(100)) };
        let (cell, label) = match pause {
            Pause::UntilRestart => (STOPS.to_owned(), "until restart".to_owned()),
            Pause::Partly => ("partly down".to_owned(), "until restart (some writes)".to_owned()),
            Pause::Ms(0) => ("no pause".to_owned(), "< 0.5 s".to_owned()),
            Pause::Ms(ms) => {
                let label =
                    if ms <= 400 { "< 0.5 s".to_owned() } else { format!("{:.1} s", (number / 100.0).ceil() / 10.0) };
                (format!("{prefix}{}.{} s pause{suffix}", tenths / 10, tenths % 10), label)
            }
        };
        self.cells.insert("One host fails", cell);
        self.downtime_label = label;
        self.numbers.insert("downtime_ms".into(), number);
    }

    fn add_latency(
        &mut self,
        label: &'static str,
        prefix: &str,
        runs: &[&Run],
        is_selected: &dyn Fn(&Request) -> bool,
    ) {
        // The table adds the 2 ms that a request gains, on average, by leaving within a tick of 5 ms.
        let head_start_ms = if prefix == "under_faults_" { 0 } else { 2 };
        let times: Vec<u64> =
            runs.iter().flat_map(|run| run.latencies(is_selected)).map(|ms| ms + head_start_ms).collect();
        let [p50, p99] = [50, 99].map(|percent| percentile(&times, percent));
        if !times.is_empty() {
            self.numbers.extend([(format!("{prefix}p50_ms"), p50.into()), (format!("{prefix}p99_ms"), p99.into())]);
            self.cells.insert(label, format!("{p50} / {p99} ms"));
        }
    }
}

/// Recomputes the results of `system` from the directory of runs. `counts_clicks` says whether its GET requests write.
pub(super) fn recompute(dir: &Path, system: &str, counts_clicks: bool) -> Expected {
    let rows = read_rows(&dir.join("runs.csv")).into_iter().filter(|row| row["system"] == system);
    let runs: Vec<Run> = rows.map(|row| Run::load(dir, row)).collect();
    let select =
        |scenarios: &[&str]| runs.iter().filter(|run| scenarios.contains(&&*run.row["scenario"])).collect::<Vec<_>>();
    let mut expected = Expected::default();

    let verdicts: Vec<&str> =
        runs.iter().map(|run| &*run.row["verdict"]).filter(|verdict| !verdict.is_empty()).collect();
    let valid_count = verdicts.iter().filter(|verdict| **verdict == "valid").count();
    expected.cells.insert("Valid runs", format!("{valid_count} of {}", verdicts.len()));
    expected
        .cells
        .insert("Observed", if verdicts.contains(&"invalid") { failure_label(system) } else { "not refuted" }.into());
    let failures = select(&["host-failure"]);
    let nodes: BTreeSet<&str> = runs.iter().flat_map(|run| &run.requests).map(|request| &*request.node).collect();
    let has_redis = failures.iter().any(|run| run.row["faulty_hosts"] == "redis");
    expected.cells.insert("Nodes", format!("{}{}", nodes.len(), if has_redis { " + Redis" } else { "" }));

    let mut counted = select(&["no-faults", "partition", "random-faults", "nemesis"]);
    let operations = select(&["replace", "rolling-deploy", "resize", "restore"]);
    counted.extend(operations.into_iter().filter(|run| !run.row["verdict"].is_empty()));
    let with_examples = [&counted[..], &[&counted[..], &select(&["placement"])].concat()];
    expected.add_count("Unreplicated writes", ["writes_unreplicated", "writes_acknowledged"], [&counted, &[]], |run| {
        run.final_misses().iter().map(|misses| misses.contains(&false) && misses.contains(&true)).collect()
    });
    let losses: Vec<Run> = failures.iter().map(|run| run.as_loss()).collect();
    let with_losses = [with_examples[0], &[with_examples[1], &Vec::from_iter(&losses)].concat()];
    expected.add_count("Lost writes", ["writes_lost", "writes_acknowledged"], with_losses, |run| {
        run.final_misses().iter().map(|misses| !misses.contains(&false)).collect()
    });
    expected.add_count("Stale reads, all runs", ["reads_stale", "reads"], with_examples, Run::stale_reads);
    expected.add_count(
        "Aliases given twice",
        ["aliases_duplicated", "aliases_contested"],
        with_examples,
        Run::duplicate_aliases,
    );

    let partitions = select(&["partition"]);
    expected.add_range("Majority availability", "majority", &partitions, |run| {
        run.served_during_fault("measured_from_ms", |is_cut_off, _| !is_cut_off)
    });
    expected.add_range("Minority availability", "minority", &partitions, |run| {
        run.served_during_fault("measured_from_ms", |is_cut_off, _| is_cut_off)
    });
    expected.add_range("Majority, writes only", "majority_writes", &partitions, |run| {
        run.served_during_fault("measured_from_ms", |is_cut_off, request| !is_cut_off && request.is_update())
    });
    expected.add_range("Minority, writes only", "minority_writes", &partitions, |run| {
        run.served_during_fault("measured_from_ms", |is_cut_off, request| is_cut_off && request.is_update())
    });
    for side in ["majority", "minority"] {
        let [served, total] = ["served", "requests"].map(|count| expected.numbers[&format!("{side}_worst_{count}")]);
        expected.numbers.insert(format!("available_{side}"), served / total);
    }
    expected.add_range("Writes, one host down", "host_down", &failures, |run| {
        run.served_during_fault("fault_start_ms", |_, request| request.is_update())
    });
    expected.add_downtime(&select(&["host-failure", "failover"]));

    let merged: Vec<Run> = select(&["random-faults"]).into_iter().map(Run::with_merged_attempts).collect();
    let faulty: Vec<&Run> = merged.iter().collect();
    let outcomes =
        |run: &&Run| run.requests.iter().filter(|request| run.is_after_warm_up(request)).map(Request::is_ok).collect();
    let columns = ["random_faults_served", "random_faults_requests"];
    expected.add_share("random_faults", columns, &faulty.iter().map(outcomes).collect::<Vec<_>>());
    let is_get =
        |request: &Request| runs[0].row["workload"] == "retarget" && request.f == "read" && request.argument.is_null();
    let is_common = |request: &Request| !is_get(request) && request.f != "claim";
    expected.add_latency("Latency under faults", "under_faults_", &faulty, &is_common);

    let calm = select(&["no-faults"]);
    let calm_reads: Vec<bool> = calm.iter().flat_map(|run| run.stale_reads()).collect();
    expected.numbers.insert("reads_without_faults".into(), float(calm_reads.len()));
    expected.numbers.insert("reads_stale_without_faults".into(), float(hits(&calm_reads)));
    expected.stale_age_ns = calm.iter().filter_map(|run| run.stale_age_ns()).max();
    expected.add_latency("Read latency", "read_", &calm, &|request| request.f == "read" && !is_get(request));
    expected.add_latency("Read + click latency", "click_", &calm, &|request| counts_clicks && is_get(request));
    expected.add_latency("Write latency", "write_", &calm, &Request::is_update);
    expected.add_latency("Latency", "", &calm, &is_common);
    expected
}

/// The real-world configurations in these tests, which netsplit checks against a stronger guarantee than they claim.
pub(super) const TRADE_OFFS: [&str; 4] = ["redis-failover", "quorum-weak", "quorum-lww", "quorum-no-write-back"];

/// Returns the "Observed" cell of a system that has an invalid run.
pub(super) fn failure_label(system: &str) -> &'static str {
    if TRADE_OFFS.contains(&system) { "fails beyond its claim" } else { "refuted" }
}
