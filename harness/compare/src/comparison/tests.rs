//! What the comparison shows of the systems that everybody knows, and that its page stays harmless.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::measure::Share;
use super::rungs::{Held, Rungs};
use super::*;
use netsplit_report::table::Table;

fn compared(system: &str, nemesis: &str, seeds: u64) -> Aggregate {
    let registry = Registry::builtin();
    let scope = Scope {
        systems: vec![registry.system(system).expect("it is registered")],
        registry,
        nemeses: vec![nemesis.to_owned()],
        seeds,
        size: RunSize { rate: 40, ..RunSize::of_length(Duration::from_secs(5)) },
        cluster: None,
    };
    let mut aggregates = scope.measure(&scope.cells(), &Jobs::quiet()).expect("no Redis is needed");
    assert_eq!(aggregates.len(), 1);
    aggregates.remove(0)
}

#[test]
fn one_redis_is_linearizable_loses_nothing_and_is_not_always_there() {
    let aggregate = compared("redis", "partition", 2);
    assert_eq!(aggregate.rungs.describe().as_deref(), Some("linearizable"));
    assert!(aggregate.lost.hits == 0 && aggregate.lost.all > 50, "{:?}", aggregate.lost);
    assert_eq!((aggregate.broken.hits, aggregate.unknown), (0, 0));
    let answered = aggregate.service.answered;
    assert!(answered.hits < answered.all, "no partition separated a node from Redis");
}

#[test]
fn a_redis_that_syncs_every_second_loses_acknowledged_writes_at_a_power_loss() {
    let aggregate = compared("redis-everysec", "power-loss", 5);
    assert!(aggregate.lost.hits > 0 && aggregate.first.is_some(), "{:?}", aggregate.lost);
    assert_eq!(aggregate.claim, Some((Level::Linearizable, true)));
}

#[test]
fn the_comparison_that_is_committed_says_what_the_literature_says_or_why_not() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/matrix.csv");
    let text = std::fs::read_to_string(path).expect("the repository contains the comparison");
    let all = literature::compared(&Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes"));
    for known in all {
        assert!(known.rows > 0, "no row tests this expectation: {}", known.expectation.says);
        assert!(known.is_met() || !known.expectation.note.is_empty(), "{}", known.describe());
    }
}

#[test]
fn what_the_committed_gallery_shows_is_explained() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery");
    let text = std::fs::read_to_string(format!("{folder}/gallery.csv")).expect("the repository contains the gallery");
    let gallery = Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes");
    let description = |counterexample: &str| {
        std::fs::read_to_string(format!("{folder}/{counterexample}/report.md"))
            .expect("every counterexample has a report")
    };
    let counterexamples = gallery.rows().map(|row| row.text("exhibit"));
    let undescribed: Vec<&str> =
        counterexamples.filter(|counterexample| description(counterexample).contains("this may be a bug")).collect();
    assert!(undescribed.is_empty(), "no explanation for {undescribed:?}");
}

#[test]
fn a_row_that_contradicts_the_literature_is_told() {
    let row = |strongest: &str, lost: &str| {
        let mut table = Table::new(&["system", "nemesis", "claim", "weakened", "strongest", "broken", "writes_lost"]);
        let aggregates = ["redis", "partition", "linearizable", "false", strongest, "0", lost];
        table.rows.push(aggregates.map(str::to_owned).to_vec());
        let all = literature::compared(&table);
        all.iter().filter(|known| !known.is_met()).map(literature::Compared::describe).collect::<Vec<_>>()
    };
    assert!(row("linearizable", "0").is_empty());
    for description in [row("sequential", "0"), row("linearizable", "3"), row("linearizable (unknown: causal)", "0")] {
        assert!(description.len() == 1 && description[0].contains("NOT confirmed under partition"), "{description:?}");
    }
}

#[test]
fn every_system_is_compared_by_some_workload_that_it_serves() {
    let registry = Registry::builtin();
    for system in registry.systems() {
        let workloads = workloads(system, &registry);
        assert!(!workloads.is_empty(), "{}", system.name);
        for name in workloads {
            assert_eq!(registry.served(registry.workload(name).expect("it is registered"), system), Ok(()));
        }
    }
}

#[test]
fn the_page_shows_hostile_names_as_text_and_allows_no_script_but_its_own() {
    let hostile = "\"><script>alert(1)</script><img src=x onerror=alert(1)>";
    let mut aggregate = Aggregate::new(hostile, hostile);
    let signature =
        crate::judge::signature::Signature { system: hostile.into(), checker: "c".into(), anomaly: hostile.into() };
    aggregate.first = Some(("set".into(), 0, signature));
    let page = page::html(std::slice::from_ref(&aggregate), hostile, &Registry::builtin());
    assert_eq!(page.matches("<script").count(), 2);
    assert!(!page.contains("<img") && page.contains("&lt;script&gt;"));
    assert!(page.contains("default-src 'none'"));
    let markdown = describe::markdown(&[aggregate], "netsplit matrix", &Registry::builtin());
    assert!(!markdown.contains("<script") && !markdown.contains("<img"));
}

/// A system whose runs under `partition` all kept `held`, and answered so many of 4 operations on the smaller side.
fn cut(system: &str, held: Held, answered: u64) -> Aggregate {
    let mut aggregate = Aggregate::new(system, "partition");
    aggregate.rungs.add(&["linearizable", "sequential", "causal"].map(|model| (model.to_owned(), held)));
    aggregate.service.majority = Share { hits: 4, all: 4 };
    aggregate.service.minority = Share { hits: answered, all: 4 };
    aggregate
}

#[test]
fn the_chart_lists_each_system_under_the_strongest_model_that_held() {
    let mut broken = cut("tells-lies", Held::Broken, 4);
    broken.claim = Some((Level::Linearizable, true));
    broken.broken = Share { hits: 1, all: 2 };
    let without_registers = Aggregate { rungs: Rungs::default(), ..cut("mails", Held::Holds, 4) };
    let aggregates = [broken, cut("waits", Held::Holds, 1), without_registers];
    let page = page::html(&aggregates, "netsplit matrix", &Registry::builtin());
    let chart = &page[page.rfind("<svg").expect("there is a chart")..page.rfind("</svg>").expect("which ends")];
    let places = ["linearizable<", "waits<", "100% / 25%<", "none of these models<", "tells-lies<"];
    let places = places.map(|text| chart.find(text).unwrap_or_else(|| panic!("no {text} in {chart}")));
    assert!(places.is_sorted(), "{places:?}");
    assert!(chart.contains("100% / 100%, violated") && !chart.contains("mails") && !chart.contains("causal"));
    assert_eq!(page.matches("<svg").count(), 2, "there is no run without faults");
    let first = &page[..page.find("</svg>").expect("there is a chart")];
    assert!(
        first.contains("waits") && !first.contains("tells-lies"),
        "buggy variants appear only in the collapsed charts"
    );
}
