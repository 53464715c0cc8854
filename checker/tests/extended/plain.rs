//! The short way of plain histories against the long way of all: the same events and the same verdicts, and no history that
//! the long way refuses or has to remark on.

use std::collections::BTreeSet;

use netsplit_checker::formats::{self, Format, Limits, Unpacking};
use netsplit_checker::models::Options;
use netsplit_checker::{Verdict, compact, judge};

/// Numbers from a fixed start (`SplitMix64`, Steele et al. 2014).
struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((z ^ (z >> 31)) % u64::try_from(bound.max(1)).expect("fits")).expect("fits")
    }

    fn of<'w>(&mut self, words: &[&'w str]) -> &'w str {
        words[self.below(words.len())]
    }

    /// True once in so many times.
    fn one_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }
}

/// The forms in which plain histories are written.
#[derive(Clone, Copy, Debug)]
struct Form(Format);

impl Form {
    fn name(self, name: &str) -> String {
        if self.0 == Format::Edn { format!(":{name}") } else { format!("\"{name}\"") }
    }

    fn nil(self) -> &'static str {
        if self.0 == Format::Edn { "nil" } else { "null" }
    }

    fn list(self, items: &[String]) -> String {
        format!("[{}]", items.join(if self.0 == Format::Edn { " " } else { "," }))
    }

    /// The fields of an event, with one more or one less now and then.
    fn line(self, dice: &mut Dice, strange: usize, fields: &[(&str, String)]) -> String {
        let colon = if self.0 == Format::Edn { " " } else { ":" };
        let mut all: Vec<String> =
            fields.iter().map(|(name, value)| format!("{}{colon}{value}", self.name(name))).collect();
        if dice.one_in(strange) {
            all.remove(dice.below(all.len()));
        }
        if dice.one_in(strange) {
            all.push(format!("{}{colon}1", self.name(dice.of(&["index", "other", "key", "time", "node"]))));
        }
        format!("{{{}}}", all.join(dice.of(&[",", ", "])))
    }
}

/// What is done to an object and how it may be answered.
fn value(dice: &mut Dice, form: Form, strange: usize) -> String {
    if dice.one_in(strange) {
        let odd = [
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
        return dice.of(&odd).to_owned();
    }
    match dice.below(8) {
        0 => form.nil().to_owned(),
        1 => dice.of(&["\"x\"", "\"y\"", "-7", "4611686018427387904"]).to_owned(),
        n => n.to_string(),
    }
}

/// Lines of a few clients, of which one event in `strange` is not as it should be.
fn history(dice: &mut Dice, form: Form, strange: usize) -> String {
    let set = dice.one_in(2);
    let mut open: [Option<(&str, String, String)>; 3] = [None, None, None];
    let (mut time, mut lines) = (0, Vec::new());
    for index in 0..dice.below(30) {
        time += dice.below(9);
        let process = dice.below(3);
        let (kind, f, key, value) = if let Some((f, key, given)) = open[process].take() {
            let kind = dice.of(&["ok", "ok", "ok", "ok", "fail", "info"]);
            let seen = match (f, set) {
                ("read", true) => {
                    let shown: Vec<String> = (0..dice.below(6)).map(|_| value(dice, form, strange)).collect();
                    form.list(&shown)
                }
                ("read", false) => value(dice, form, strange),
                _ if dice.one_in(strange) => value(dice, form, strange),
                _ => given,
            };
            (kind, f, key, seen)
        } else {
            let f = dice.of(if set { &["add", "add", "read"] } else { &["write", "write", "read", "cas"] });
            let given = match f {
                "read" => form.nil().to_owned(),
                "cas" => form.list(&[value(dice, form, strange), value(dice, form, strange)]),
                _ => value(dice, form, strange),
            };
            let key = if dice.one_in(2) { form.nil().to_owned() } else { "\"k\"".to_owned() };
            open[process] = Some((f, key.clone(), given.clone()));
            ("invoke", f, key, given)
        };
        let process = if dice.one_in(strange) { "\"alice\"".to_owned() } else { process.to_string() };
        let at = if dice.one_in(strange) { 0 } else { time };
        let mut fields = vec![("index", index.to_string()), ("time", at.to_string()), ("process", process)];
        fields.extend([("type", form.name(kind)), ("f", form.name(f)), ("key", key), ("value", value)]);
        if kind == "info" || dice.one_in(9) {
            fields.push(("error", "\"timeout\"".to_owned()));
        }
        lines.push(form.line(dice, strange, &fields));
        if dice.one_in(12) {
            let nemesis = [("process", form.name("nemesis")), ("type", form.name("info")), ("f", form.name("cut"))];
            let numbered = [("index", (index + 1).to_string()), ("time", time.to_string())];
            lines.push(form.line(dice, strange, &[numbered.as_slice(), &nemesis].concat()));
        }
    }
    lines.join("\n")
}

#[test]
fn a_plain_history_is_read_and_judged_as_any_other() {
    let limits = Limits { memory_bytes: u64::MAX, ..Limits::default() };
    let (mut plain, mut judged, mut invalid) = (0, 0, 0);
    for seed in 0..9000 {
        let mut dice = Dice(seed);
        let form = Form([Format::Jsonl, Format::Ndjson, Format::Edn][dice.below(3)]);
        let strange = [10_000, 100, 20][dice.below(3)];
        let text = history(&mut dice, form, strange);
        let Some(short) = formats::read_plain(text.as_bytes(), Some(form.0), limits, Unpacking::default()) else {
            continue;
        };
        let long = formats::read_within(text.as_bytes(), Some(form.0), limits);
        let long = long.unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        assert_eq!(short.history(), long.history, "seed {seed}\n{text}");
        let lint = long.lint();
        assert!(long.warnings.is_empty() && lint.errors.is_empty() && lint.warnings.is_empty(), "seed {seed}\n{text}");
        plain += 1;
        for (model, init) in [("register", None), ("cas-register", Some("1")), ("set-full", None), ("set", None)] {
            let Some(quick) = compact::judge(model, init, &short, Options::default()) else { continue };
            let slow = judge::judge(model, init, &long.history, Options::default());
            assert_eq!(Ok(&quick), slow.as_ref(), "seed {seed}: {model}\n{text}");
            if model.ends_with("register") {
                let remarks = Vec::from_iter(compact::remark(model, init, &short));
                assert_eq!(remarks, judge::remarks(model, init, &long.history), "seed {seed}: {model}\n{text}");
            }
            judged += 1;
            invalid += u32::from(quick.verdict.is_invalid());
        }
    }
    // all of them strange would test nothing
    assert!(
        plain > 1500 && judged > 2000 && invalid > 400,
        "{plain} accepted by the fast reader, {judged} checked, {invalid} invalid"
    );
}

/// A table of whole operations, of which some end or begin at one time, and one cell in `strange` is not as it should be.
fn table(dice: &mut Dice, strange: usize) -> String {
    let with_clients = dice.one_in(2);
    let start = dice.of(&["0", "1700000000000", "1700000000000000000", "5"]).parse::<u64>().expect("a number");
    let mut rows =
        vec![if with_clients { "start,end,client,op,key,value" } else { "Start,end,f,key,value" }.to_owned()];
    // a number and a word, which may mean something else
    let names = ["", dice.of(&["k", "e", "a/b-"])];
    let (mut busy, mut held, mut now) = ([start; 3], [0; 2], start);
    for _ in 0..dice.below(12) {
        let client = dice.below(3);
        now = busy[client].max(now) + dice.below(3) as u64;
        let begun = now;
        let ended = begun + dice.below(7) as u64;
        busy[client] = ended + u64::from(!dice.one_in(strange));
        let odd = |dice: &mut Dice, cell: String| {
            if dice.one_in(strange) {
                dice.of(&["", "x", "1.5", "007", "99999999999999999", "\"1\"", "-3"]).to_owned()
            } else {
                cell
            }
        };
        let cells = [begun.to_string(), ended.to_string(), client.to_string()];
        let [begun, ended, client] = cells.map(|cell| odd(dice, cell));
        let client = if with_clients { format!("{client},") } else { String::new() };
        let (f, key) = (dice.of(&["read", "write", "read"]), dice.below(2));
        if f == "write" {
            held[key] = rows.len();
        }
        let value = if held[key] == 0 { String::new() } else { held[key].to_string() };
        rows.push(format!(
            "{begun},{ended},{client}{f},{},{}",
            odd(dice, format!("{}{key}", names[key])),
            odd(dice, value)
        ));
    }
    rows.join("\n") + "\n"
}

#[test]
fn a_plain_table_is_read_as_any_other() {
    let (mut plain, mut valid) = (0, 0);
    for seed in 0..9000 {
        let mut dice = Dice(seed);
        let strange = [10_000, 60][dice.below(2)];
        let text = table(&mut dice, strange);
        let short = formats::read_plain(text.as_bytes(), Some(Format::Csv), Limits::default(), Unpacking::default());
        let Some(short) = short else { continue };
        let long = formats::read(text.as_bytes(), Some(Format::Csv));
        let long = long.unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        assert_eq!(short.history(), long.history, "seed {seed}\n{text}");
        let lint = long.lint();
        assert!(lint.errors.is_empty() && lint.warnings.is_empty(), "seed {seed}\n{text}");
        plain += 1;
        let quick = compact::judge("register", None, &short, Options::default());
        if quick.is_some_and(|quick| !quick.verdict.is_invalid()) {
            // only clocks that differ are remarked on, and these contradict every register
            assert!(long.warnings.is_empty(), "seed {seed}: {:?}\n{text}", long.warnings);
            valid += 1;
        }
    }
    assert!(plain > 2000 && valid > 500, "{plain} accepted by the fast reader, {valid} valid");
}

/// Transactions on four lists, of which some read what was there before, or their own appends too early or not at all.
fn appends(dice: &mut Dice, strange: usize) -> String {
    let mut lists: [Vec<usize>; 4] = Default::default();
    let (mut open, mut lines, mut fresh) = ([const { None::<(String, String)> }; 3], Vec::new(), 0);
    for _ in 0..dice.below(24) {
        let process = dice.below(3);
        let (kind, value) = if let Some((_, answer)) = open[process].take() {
            ("ok", answer)
        } else {
            let (mut asked, mut answered) = (Vec::new(), Vec::new());
            for _ in 0..=dice.below(3) {
                let key = dice.below(4);
                if dice.one_in(2) {
                    fresh += usize::from(!dice.one_in(strange));
                    lists[key].push(fresh);
                    asked.push(format!("[:append {key} {fresh}]"));
                    answered.push(format!("[:append {key} {fresh}]"));
                } else {
                    let back = if dice.one_in(strange) { dice.below(2) } else { 0 };
                    let length = (lists[key].len() + usize::from(dice.one_in(strange))).saturating_sub(back);
                    let next = fresh + 1;
                    let shown = lists[key].iter().chain([&next]).take(length).map(ToString::to_string);
                    asked.push(format!("[:r {key} nil]"));
                    answered.push(format!("[:r {key} [{}]]", shown.collect::<Vec<_>>().join(" ")));
                }
            }
            open[process] = Some((String::new(), answered.join(" ")));
            ("invoke", asked.join(" "))
        };
        lines.push(format!("{{:process {process}, :type :{kind}, :f :txn, :value [{value}]}}"));
    }
    lines.join("\n")
}

#[test]
fn plain_transactions_are_called_serializable_only_where_they_are() {
    let (mut plain, mut valid, mut broken) = (0, 0, 0);
    for seed in 0..9000 {
        let mut dice = Dice(seed);
        let strange = [10_000, 30, 6][dice.below(3)];
        let text = appends(&mut dice, strange);
        let short = formats::read_plain_appends(text.as_bytes(), None, Limits::default(), Unpacking::default());
        let Some(short) = short else { continue };
        plain += 1;
        let size = short.size();
        let lists = short.contradictory();
        let is_serializable = lists.as_ref().is_some_and(BTreeSet::is_empty);
        let long = formats::read(text.as_bytes(), None).unwrap_or_else(|error| panic!("seed {seed}: {error}\n{text}"));
        let judged = judge::judge("list-append", None, &long.history, Options::default()).expect("a known model");
        if is_serializable {
            assert_eq!(judged.verdict, Verdict::VALID, "seed {seed}\n{text}");
            assert!(long.warnings.is_empty() && long.lint().errors.is_empty(), "seed {seed}\n{text}");
            assert!(size.operations > 0, "seed {seed}\n{text}");
            valid += 1;
        } else {
            broken += u32::from(judged.verdict.is_invalid());
        }
        // what contradicts itself is found again in what touches the same lists
        let Some(lists) = lists.filter(|lists| !lists.is_empty()) else { continue };
        let part =
            formats::read_plain_appends_to(&lists, text.as_bytes(), None, Limits::default(), Unpacking::default());
        let part = part.unwrap_or_else(|| panic!("seed {seed}\n{text}"));
        let again = judge::judge("list-append", None, &part, Options::default()).expect("a known model");
        for (level, verdict) in &judged.proven {
            let word = |verdict: &Verdict| (verdict.is_invalid(), matches!(verdict, Verdict::Unknown(_)));
            assert_eq!(word(&again.proven[level]), word(verdict), "seed {seed}, {level}\n{text}");
        }
    }
    assert!(valid > 1000 && broken > 300, "{plain} accepted by the fast reader, {valid} valid, {broken} invalid");
}
