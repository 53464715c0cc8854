//! The report's glossary, the fallacies of distributed computing that the faults disprove, and the limitations of a
//! test run.

use crate::registry::Registry;
use crate::report::rendering::document::Block;

/// The glossary terms and their definitions.
const TERMS: [(&str, &str); 14] = [
    ("operation", "A client's request to a node. It consists of an invocation and at most one completion."),
    (
        "invocation, completion",
        "The start of an operation, and the moment when the client receives the response or times out.",
    ),
    (
        "ok",
        "The node responded. A rejection that reports the current value is also ok, and counts as a read of \
         that value.",
    ),
    ("fail", "The operation had no effect and never will."),
    (
        "info",
        "The outcome is unknown, usually because of a timeout. The operation may take effect at any time after \
         its invocation, or never.",
    ),
    (
        "process",
        "A logical client that runs one operation at a time. After an info outcome, the client continues as a \
         new process, because the old operation may still take effect.",
    ),
    (
        "linearizable",
        "Every operation appears to take effect at a single instant between its invocation and its completion.",
    ),
    ("stale read", "A read that returns a value that was overwritten before the read started."),
    ("lost write", "An acknowledged write that is missing from later reads."),
    ("counterexample", "A small set of operations that is enough to violate the guarantee."),
    (
        "fault window",
        "The time from the start of a fault until it is healed. A fault is effective if it affected a message, \
         an operation, a process or a disk.",
    ),
    (
        "partition",
        "A network fault that separates two groups of hosts. Messages either wait until it is healed (stall), \
         or are lost while connections break (drop).",
    ),
    (
        "vacuous",
        "A run is vacuous if it could not have revealed a violation, for example because no read succeeded. Its \
         verdict is inconclusive.",
    ),
    ("seed", "The number from which a run is generated. The same seed and options produce the same run."),
];

/// Returns the limitations of a test run. Two of them depend on the deployment.
pub(crate) fn limitations([check_coverage, execution_model]: [&str; 2]) -> Vec<String> {
    let sentences = [
        "A valid run does not prove that the system is correct. Another seed, another fault schedule or a \
         longer run may find a violation.",
        &format!(
            "{check_coverage} They do not cover data that was never read, or operations that the workload does not use."
        ),
        "An operation with an unknown outcome (info) can explain many different results. A run with many such \
         operations is a weaker test.",
        execution_model,
        "Only the listed faults were tested. A fault that affected no message or operation tests only its \
         aftereffects.",
    ];
    sentences.map(str::to_owned).to_vec()
}

/// A fallacy of distributed computing (Deutsch and Gosling, Sun Microsystems, 1994–1997).
struct Fallacy {
    /// The false assumption.
    assumption: &'static str,
    /// The reason why the assumption is false.
    rebuttal: &'static str,
    /// The fault families that disprove the fallacy, written as `--nemesis` arguments.
    refuted_by: &'static [&'static str],
    /// The counterexample in `results/gallery` that demonstrates the fallacy. Empty if no example system makes this
    /// assumption.
    gallery_example: &'static str,
}

/// The eight fallacies of distributed computing.
const FALLACIES: [Fallacy; 8] = [
    Fallacy {
        assumption: "The network is reliable",
        rebuttal: "Connections break, and machines crash.",
        refuted_by: &["partition", "crash", "power-loss", "loss"],
        gallery_example: "redis-failover-stale-read",
    },
    Fallacy {
        assumption: "Latency is zero",
        rebuttal: "A message can arrive after its sender has timed out and retried.",
        refuted_by: &["slow", "partition"],
        gallery_example: "redis-resend-above-upper-bound",
    },
    Fallacy {
        assumption: "Bandwidth is infinite",
        rebuttal: "Messages queue up on a slow link and arrive after the timeout.",
        refuted_by: &["bandwidth"],
        gallery_example: "",
    },
    Fallacy {
        assumption: "The network is secure",
        rebuttal: "Data can be altered in transit, and input can be malicious. The simulated systems detect \
             corruption with checksums.",
        refuted_by: &["corruption"],
        gallery_example: "",
    },
    Fallacy {
        assumption: "Topology doesn't change",
        rebuttal: "Reachability changes from second to second, and nodes leave and rejoin.",
        refuted_by: &["flapping", "rolling-restart", "crash"],
        gallery_example: "groups-no-monitor-dead-member",
    },
    Fallacy {
        assumption: "There is one administrator",
        rebuttal: "One operator restarts a machine while another changes the network.",
        refuted_by: &["partition,crash", "swarm"],
        gallery_example: "raft-reply-before-commit-stale-read",
    },
    Fallacy {
        assumption: "Transport cost is zero",
        rebuttal: "Agreement costs messages and round trips. A design that saves them may return stale data.",
        refuted_by: &[],
        gallery_example: "redis-stale-cache-stale-read",
    },
    Fallacy {
        assumption: "The network is homogeneous",
        rebuttal: "Clocks differ, links fail independently, and each link has its own latency.",
        refuted_by: &["skew", "one-way", "slow"],
        gallery_example: "quorum-lww-stale-read",
    },
];

/// Returns the glossary, followed by the fallacies and the available faults that test each fallacy.
pub(crate) fn blocks(registry: &Registry) -> Vec<Block> {
    let terms = TERMS.map(|(term, meaning)| (term.to_owned(), meaning.to_owned()));
    vec![
        Block::Terms(terms.to_vec()),
        Block::Subsection(
            "The eight fallacies of distributed computing".to_owned(),
            vec![Block::Terms(FALLACIES.iter().map(|fallacy| describe_fallacy(fallacy, registry)).collect())],
        ),
    ]
}

fn describe_fallacy(fallacy: &Fallacy, registry: &Registry) -> (String, String) {
    // Suggest only registered fault families, because an unregistered family cannot be run.
    let registered_families =
        fallacy.refuted_by.iter().filter(|families| registry.parse_nemesis_list(families).is_ok());
    let suggestions: Vec<String> =
        registered_families.map(|families| format!("--nemesis {}", families.replace(',', "+"))).collect();
    let suggestions = match (fallacy.refuted_by.is_empty(), suggestions.is_empty()) {
        (true, _) => String::new(),
        (false, true) => " No available fault tests this.".to_owned(),
        (false, false) => format!(" Test this with {}.", suggestions.join(" or ")),
    };
    let example_hint = match fallacy.gallery_example {
        "" => String::new(),
        counterexample => format!(" For an example, see results/gallery/{counterexample}."),
    };
    (fallacy.assumption.to_owned(), format!("{}{suggestions}{example_hint}", fallacy.rebuttal))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_docs_list_the_same_faults_and_example_for_each_fallacy() {
        let page = include_str!("../../../../../docs/faults.md");
        for fallacy in &FALLACIES {
            let row = page.lines().find(|line| line.starts_with(&format!("| {} ", fallacy.assumption)));
            let row = row.unwrap_or_else(|| panic!("faults.md has no row for: {}", fallacy.assumption));
            let faults = fallacy.refuted_by.iter().map(|families| format!("`{}`", families.replace(',', "+")));
            for expected in faults.chain([fallacy.gallery_example.to_owned()]) {
                assert!(row.contains(&expected), "`{expected}` is missing in: {row}");
            }
        }
    }

    #[test]
    fn every_example_is_in_the_gallery_and_every_fault_is_registered() {
        let gallery_dir = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery");
        let gallery_dir = std::path::Path::new(gallery_dir);
        for fallacy in &FALLACIES {
            for families in fallacy.refuted_by {
                assert!(Registry::builtin().parse_nemesis_list(families).is_ok(), "{families}");
            }
            let has_report = gallery_dir.join(fallacy.gallery_example).join("report.html").is_file();
            assert!(
                has_report || fallacy.gallery_example.is_empty(),
                "{} is not in the gallery",
                fallacy.gallery_example
            );
        }
    }
}
