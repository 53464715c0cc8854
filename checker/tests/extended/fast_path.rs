//! Compares the fast path for simple ("plain") histories with the general path. Both must produce the same events and
//! verdicts. The fast path must not accept a history that the general path rejects or warns about.

use std::collections::BTreeSet;

use netsplit_checker::Verdict;
use netsplit_checker::formats::{self, DecompressionLimits, Format, Limits};
use netsplit_checker::judge::{self, compact};
use netsplit_checker::linearizable::Options;

/// A deterministic random number generator (`SplitMix64`, Steele et al. 2014).
struct Rng(u64);

impl Rng {
    /// Returns a random number in `0..bound`, or 0 if `bound` is 0.
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % u64::try_from(bound.max(1)).expect("fits")).expect("fits")
    }

    fn choose<'w>(&mut self, choices: &[&'w str]) -> &'w str {
        choices[self.below(choices.len())]
    }

    /// Returns `true` with probability `1 / denominator`.
    fn one_in(&mut self, denominator: usize) -> bool {
        self.below(denominator) == 0
    }
}

/// Formats the parts of a plain history in one file format.
#[derive(Clone, Copy, Debug)]
struct Syntax(Format);

impl Syntax {
    fn keyword(self, name: &str) -> String {
        if self.0 == Format::Edn { format!(":{name}") } else { format!("\"{name}\"") }
    }

    fn nil(self) -> &'static str {
        if self.0 == Format::Edn { "nil" } else { "null" }
    }

    fn list(self, items: &[String]) -> String {
        format!("[{}]", items.join(if self.0 == Format::Edn { " " } else { "," }))
    }

    /// Formats an event. With probability `1 / corrupt_one_in` each, a field is dropped and a field is added.
    fn format_event(self, rng: &mut Rng, corrupt_one_in: usize, fields: &[(&str, String)]) -> String {
        let separator = if self.0 == Format::Edn { " " } else { ":" };
        let mut entries: Vec<String> =
            fields.iter().map(|(name, value)| format!("{}{separator}{value}", self.keyword(name))).collect();
        if rng.one_in(corrupt_one_in) {
            entries.remove(rng.below(entries.len()));
        }
        if rng.one_in(corrupt_one_in) {
            entries
                .push(format!("{}{separator}1", self.keyword(rng.choose(&["index", "other", "key", "time", "node"]))));
        }
        format!("{{{}}}", entries.join(rng.choose(&[",", ", "])))
    }
}

/// Generates a value for a request or response. One value in `corrupt_one_in` has an unusual form.
fn random_value(rng: &mut Rng, syntax: Syntax, corrupt_one_in: usize) -> String {
    if rng.one_in(corrupt_one_in) {
        let unusual_values = [
            "\"1\"",
            "1.0",
            "-0",
            "007",
            "1e3",
            "\"a b\"",
            "\"\\u0041\"",
            "99999999999999999999",
            "[1 2]",
            "{}",
            "true",
        ];
        return rng.choose(&unusual_values).to_owned();
    }
    match rng.below(8) {
        0 => syntax.nil().to_owned(),
        1 => rng.choose(&["\"x\"", "\"y\"", "-7", "4611686018427387904"]).to_owned(),
        n => n.to_string(),
    }
}

/// Generates a history of three clients. About one event in `corrupt_one_in` is irregular.
fn random_history(rng: &mut Rng, syntax: Syntax, corrupt_one_in: usize) -> String {
    let is_set_workload = rng.one_in(2);
    let mut in_flight: [Option<(&str, String, String)>; 3] = [None, None, None];
    let (mut time, mut lines) = (0, Vec::new());
    for index in 0..rng.below(30) {
        time += rng.below(9);
        let process = rng.below(3);
        let (kind, f, key, value) = if let Some((f, key, argument)) = in_flight[process].take() {
            let kind = rng.choose(&["ok", "ok", "ok", "ok", "fail", "info"]);
            let response = match (f, is_set_workload) {
                ("read", true) => {
                    let elements: Vec<String> =
                        (0..rng.below(6)).map(|_| random_value(rng, syntax, corrupt_one_in)).collect();
                    syntax.list(&elements)
                }
                ("read", false) => random_value(rng, syntax, corrupt_one_in),
                _ if rng.one_in(corrupt_one_in) => random_value(rng, syntax, corrupt_one_in),
                _ => argument,
            };
            (kind, f, key, response)
        } else {
            let f =
                rng.choose(if is_set_workload { &["add", "add", "read"] } else { &["write", "write", "read", "cas"] });
            let argument = match f {
                "read" => syntax.nil().to_owned(),
                "cas" => {
                    syntax.list(&[random_value(rng, syntax, corrupt_one_in), random_value(rng, syntax, corrupt_one_in)])
                }
                _ => random_value(rng, syntax, corrupt_one_in),
            };
            let key = if rng.one_in(2) { syntax.nil().to_owned() } else { "\"k\"".to_owned() };
            in_flight[process] = Some((f, key.clone(), argument.clone()));
            ("invoke", f, key, argument)
        };
        let process = if rng.one_in(corrupt_one_in) { "\"alice\"".to_owned() } else { process.to_string() };
        let timestamp = if rng.one_in(corrupt_one_in) { 0 } else { time };
        let mut fields = vec![("index", index.to_string()), ("time", timestamp.to_string()), ("process", process)];
        fields.extend([("type", syntax.keyword(kind)), ("f", syntax.keyword(f)), ("key", key), ("value", value)]);
        if kind == "info" || rng.one_in(9) {
            fields.push(("error", "\"timeout\"".to_owned()));
        }
        lines.push(syntax.format_event(rng, corrupt_one_in, &fields));
        if rng.one_in(12) {
            let nemesis_fields = [
                ("process", syntax.keyword("nemesis")),
                ("type", syntax.keyword("info")),
                ("f", syntax.keyword("cut")),
            ];
            let position_fields = [("index", (index + 1).to_string()), ("time", time.to_string())];
            lines.push(syntax.format_event(
                rng,
                corrupt_one_in,
                &[position_fields.as_slice(), &nemesis_fields].concat(),
            ));
        }
    }
    lines.join("\n")
}

#[test]
fn fast_path_matches_general_path_on_event_histories() {
    let limits = Limits { memory_bytes: u64::MAX, ..Limits::default() };
    let (mut accepted_count, mut checked_count, mut invalid_count) = (0, 0, 0);
    for seed in 0..12_000 {
        let mut rng = Rng(seed);
        let syntax = Syntax([Format::Jsonl, Format::Ndjson, Format::Edn][rng.below(3)]);
        let corrupt_one_in = [10_000, 100, 20][rng.below(3)];
        let text = random_history(&mut rng, syntax, corrupt_one_in);
        let Some(compact_history) =
            formats::read_plain(text.as_bytes(), Some(syntax.0), limits, DecompressionLimits::default())
        else {
            continue;
        };
        let imported = formats::read_with_limits(text.as_bytes(), Some(syntax.0), limits);
        let imported = imported.unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        assert_eq!(compact_history.to_history(), imported.history, "seed {seed}\n{text}");
        let lint_report = imported.lint();
        assert!(
            imported.warnings.is_empty() && lint_report.errors.is_empty() && lint_report.warnings.is_empty(),
            "seed {seed}\n{text}"
        );
        accepted_count += 1;
        for (model, init) in [("register", None), ("cas-register", Some("1")), ("set-full", None), ("set", None)] {
            let Some(fast_result) = compact::judge(model, init, &compact_history, Options::default()) else { continue };
            let general_result = judge::judge(model, init, &imported.history, Options::default());
            assert_eq!(Ok(&fast_result), general_result.as_ref(), "seed {seed}: {model}\n{text}");
            if model.ends_with("register") {
                let no_verdict = netsplit_checker::Verdict::vacuous("the history was not checked");
                let assumptions = judge::Interpretation::new(model, init, &imported.history)
                    .assumptions(&no_verdict, Options::default());
                let remarks = Vec::from_iter(compact::assumption_warning(model, init, &compact_history));
                assert_eq!(
                    remarks,
                    Vec::from_iter(assumptions.iter().map(ToString::to_string)),
                    "seed {seed}: {model}\n{text}"
                );
            }
            checked_count += 1;
            invalid_count += u32::from(fast_result.verdict.is_invalid());
        }
    }
    // The test would be vacuous if every history were irregular.
    assert!(
        accepted_count > 1500 && checked_count > 2000 && invalid_count > 400,
        "{accepted_count} accepted by the fast reader, {checked_count} checked, {invalid_count} invalid"
    );
}

/// Generates a table with one row per operation, in which some timestamps coincide. About one cell in `corrupt_one_in`
/// is irregular.
fn random_table(rng: &mut Rng, corrupt_one_in: usize) -> String {
    let with_clients = rng.one_in(2);
    let base_time = rng.choose(&["0", "1700000000000", "1700000000000000000", "5"]).parse::<u64>().expect("a number");
    let mut rows =
        vec![if with_clients { "start,end,client,op,key,value" } else { "Start,end,f,key,value" }.to_owned()];
    // One key is numeric, and the other has a prefix that could be misread as something else.
    let key_prefixes = ["", rng.choose(&["k", "e", "a/b-"])];
    let (mut busy_until, mut current_values, mut now) = ([base_time; 3], [0; 2], base_time);
    for _ in 0..rng.below(12) {
        let client = rng.below(3);
        now = busy_until[client].max(now) + rng.below(3) as u64;
        let start_time = now;
        let end_time = start_time + rng.below(7) as u64;
        busy_until[client] = end_time + u64::from(!rng.one_in(corrupt_one_in));
        let maybe_corrupt = |rng: &mut Rng, cell: String| {
            if rng.one_in(corrupt_one_in) {
                rng.choose(&["", "x", "1.5", "007", "99999999999999999", "\"1\"", "-3"]).to_owned()
            } else {
                cell
            }
        };
        let cells = [start_time.to_string(), end_time.to_string(), client.to_string()];
        let [start_time, end_time, client] = cells.map(|cell| maybe_corrupt(rng, cell));
        let client = if with_clients { format!("{client},") } else { String::new() };
        let (f, key) = (rng.choose(&["read", "write", "read"]), rng.below(2));
        if f == "write" {
            current_values[key] = rows.len();
        }
        let value = if current_values[key] == 0 { String::new() } else { current_values[key].to_string() };
        rows.push(format!(
            "{start_time},{end_time},{client}{f},{},{}",
            maybe_corrupt(rng, format!("{}{key}", key_prefixes[key])),
            maybe_corrupt(rng, value)
        ));
    }
    rows.join("\n") + "\n"
}

#[test]
fn fast_path_matches_general_path_on_tables() {
    let (mut accepted_count, mut valid_count) = (0, 0);
    for seed in 0..12_000 {
        let mut rng = Rng(seed);
        let corrupt_one_in = [10_000, 60][rng.below(2)];
        let text = random_table(&mut rng, corrupt_one_in);
        let compact_history =
            formats::read_plain(text.as_bytes(), Some(Format::Csv), Limits::default(), DecompressionLimits::default());
        let Some(compact_history) = compact_history else { continue };
        let imported = formats::read(text.as_bytes(), Some(Format::Csv));
        let imported = imported.unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        assert_eq!(compact_history.to_history(), imported.history, "seed {seed}\n{text}");
        let lint_report = imported.lint();
        assert!(lint_report.errors.is_empty() && lint_report.warnings.is_empty(), "seed {seed}\n{text}");
        accepted_count += 1;
        let fast_result = compact::judge("register", None, &compact_history, Options::default());
        if fast_result.is_some_and(|fast_result| !fast_result.verdict.is_invalid()) {
            // The only possible warning is about clock skew, and it appears only if the register history is invalid.
            assert!(imported.warnings.is_empty(), "seed {seed}: {:?}\n{text}", imported.warnings);
            valid_count += 1;
        }
    }
    assert!(
        accepted_count > 2000 && valid_count > 500,
        "{accepted_count} accepted by the fast reader, {valid_count} valid"
    );
}

/// Generates transactions on four lists. Some reads are stale, see a future append, or miss their own transaction's
/// append.
fn random_append_history(rng: &mut Rng, corrupt_one_in: usize) -> String {
    let mut lists: [Vec<usize>; 4] = Default::default();
    let (mut in_flight, mut lines, mut last_element) = ([const { None::<(String, String)> }; 3], Vec::new(), 0);
    for _ in 0..rng.below(24) {
        let process = rng.below(3);
        let (kind, value) = if let Some((_, response)) = in_flight[process].take() {
            ("ok", response)
        } else {
            let (mut request_steps, mut response_steps) = (Vec::new(), Vec::new());
            for _ in 0..=rng.below(3) {
                let key = rng.below(4);
                if rng.one_in(2) {
                    last_element += usize::from(!rng.one_in(corrupt_one_in));
                    lists[key].push(last_element);
                    request_steps.push(format!("[:append {key} {last_element}]"));
                    response_steps.push(format!("[:append {key} {last_element}]"));
                } else {
                    let dropped_count = if rng.one_in(corrupt_one_in) { rng.below(2) } else { 0 };
                    let length =
                        (lists[key].len() + usize::from(rng.one_in(corrupt_one_in))).saturating_sub(dropped_count);
                    let future_element = last_element + 1;
                    let elements = lists[key].iter().chain([&future_element]).take(length).map(ToString::to_string);
                    request_steps.push(format!("[:r {key} nil]"));
                    response_steps.push(format!("[:r {key} [{}]]", elements.collect::<Vec<_>>().join(" ")));
                }
            }
            in_flight[process] = Some((String::new(), response_steps.join(" ")));
            ("invoke", request_steps.join(" "))
        };
        lines.push(format!("{{:process {process}, :type :{kind}, :f :txn, :value [{value}]}}"));
    }
    lines.join("\n")
}

#[test]
fn fast_path_never_accepts_a_non_serializable_history() {
    let (mut accepted_count, mut valid_count, mut invalid_count) = (0, 0, 0);
    for seed in 0..12_000 {
        let mut rng = Rng(seed);
        let corrupt_one_in = [10_000, 30, 6][rng.below(3)];
        let text = random_append_history(&mut rng, corrupt_one_in);
        let compact_appends =
            formats::read_plain_appends(text.as_bytes(), None, Limits::default(), DecompressionLimits::default());
        let Some(compact_appends) = compact_appends else { continue };
        accepted_count += 1;
        let size = compact_appends.size();
        let suspect_keys = compact_appends.anomalous_keys();
        let is_serializable = suspect_keys.as_ref().is_some_and(BTreeSet::is_empty);
        let imported =
            formats::read(text.as_bytes(), None).unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        let full_result =
            judge::judge("list-append", None, &imported.history, Options::default()).expect("a known model");
        if is_serializable {
            assert_eq!(full_result.verdict, Verdict::VALID, "seed {seed}\n{text}");
            assert!(imported.warnings.is_empty() && imported.lint().errors.is_empty(), "seed {seed}\n{text}");
            assert!(size.operations > 0, "seed {seed}\n{text}");
            valid_count += 1;
        } else {
            invalid_count += u32::from(full_result.verdict.is_invalid());
        }
        // Checking only the transactions on the suspect lists must find the same violations.
        let Some(suspect_keys) = suspect_keys.filter(|suspect_keys| !suspect_keys.is_empty()) else { continue };
        let subhistory = formats::read_plain_appends_to(
            &suspect_keys,
            text.as_bytes(),
            None,
            Limits::default(),
            DecompressionLimits::default(),
        );
        let subhistory = subhistory.unwrap_or_else(|| panic!("seed {seed}\n{text}"));
        let subhistory_result =
            judge::judge("list-append", None, &subhistory, Options::default()).expect("a known model");
        for (level, verdict) in &full_result.proven {
            let verdict_kind = |verdict: &Verdict| (verdict.is_invalid(), matches!(verdict, Verdict::Unknown(_)));
            assert_eq!(
                verdict_kind(&subhistory_result.proven[level]),
                verdict_kind(verdict),
                "seed {seed}, {level}\n{text}"
            );
        }
    }
    assert!(
        valid_count > 1000 && invalid_count > 300,
        "{accepted_count} accepted by the fast reader, {valid_count} valid, {invalid_count} invalid"
    );
}
