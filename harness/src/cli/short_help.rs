//! The pages of `-h`, which show the everyday options and a few examples in at most 40 lines.

use clap::builder::Resettable;
use clap::{Arg, Command};

/// The short page of a command whose full page is too long.
struct Page {
    command: &'static str,
    /// The long names of the options, in order.
    options: &'static str,
    examples: &'static str,
}

const PAGES: &[Page] = &[
    Page {
        command: "run",
        options: "nemesis fault workload model nodes duration latency seeds seed fail-fast jobs out open format",
        examples: "
  netsplit run raft --nemesis partition+crash --seeds 0..20
  netsplit run quorum:r=1:w=1 --model linearizable
  netsplit run redis --fault isolate=n1,at=2s,for=3s
  netsplit run ./netsplit.toml

Each run writes report.html, history.csv, log.txt and a replay file, capsule.json. A range of seeds also writes runs.csv, \
with one row per run. For a time limit, shards or JUnit, use `netsplit campaign`.",
    },
    Page {
        command: "compare",
        options: "nemeses nodes latency duration seeds study baseline detailed jobs out open format",
        examples: "
  netsplit compare
  netsplit compare quorum:r=1:w=1 quorum:r=2:w=2 --nodes 3
  netsplit compare raft ./netsplit.toml --seeds 0..5

The command writes compare.html, compare.csv and a report of each anomaly.",
    },
    Page {
        command: "campaign",
        options: "nemeses workloads nodes duration seeds budget fail-fast shard resume since jobs out open format",
        examples: "
  netsplit campaign raft quorum --nemeses partition+crash,swarm --seeds 0..200
  netsplit campaign ./netsplit.toml --seeds 5000.. --budget 30m --shard 3/8

The command writes index.html, summary.md, junit.xml, runs.csv and a report of each finding. The exit code is 1 if a run \
violates a guarantee.",
    },
    Page {
        command: "check",
        options: "model init input-format ladder engine max-time format",
        examples: "
  netsplit check history.edn
  netsplit check results/runs/latest --model linearizable",
    },
    Page {
        command: "test",
        options: "workload bin node-count time-limit rate concurrency latency nemesis log-stderr seeds jobs out",
        examples: "
  netsplit maelstrom test -w echo --bin ./echo.py --node-count 1
  netsplit maelstrom test -w lin-kv --bin ./kv --nemesis partition",
    },
    Page {
        command: "replay",
        options: "keep out until exec env run-programs format",
        examples: "
  netsplit replay
  netsplit replay RUN --until violation --out debug
  netsplit replay RUN --keep netsplit-regressions/lost-write.json",
    },
    Page {
        command: "plan",
        options: "nemesis workload nodes duration seed json",
        examples: "
  netsplit plan raft --nemesis partition --seed 3 > faults.toml
  netsplit run raft --schedule faults.toml --seed 3",
    },
    Page {
        command: "check-determinism",
        options: "nemesis workload nodes duration seeds jobs",
        examples: "
  netsplit check-determinism raft --seeds 0..20",
    },
    Page {
        command: "matrix",
        options: "quick nemeses nodes latency seeds check jobs out open",
        examples: "
  netsplit matrix redis raft quorum --quick
  netsplit matrix raft --nemeses partition,crash --seeds 0..3

Without arguments, this command takes an hour or more. For a short comparison, use `netsplit compare`.",
    },
    Page {
        command: "planted-bugs",
        options: "quick seeds check jobs out",
        examples: "
  netsplit planted-bugs --quick
  netsplit planted-bugs raft-no-fsync --seeds 0..20",
    },
];

/// The length above which the description of a default appears only in `--help`.
const MAX_DEFAULT_CHARS: usize = 45;

/// Returns `command` with the short pages of its subcommands. It parses the same arguments.
pub(super) fn shorten(mut command: Command) -> Command {
    // Building copies the global options into each subcommand.
    command.build();
    shorten_subcommands(command)
}

fn shorten_subcommands(command: Command) -> Command {
    command.mut_subcommands(|subcommand| {
        let subcommand = shorten_subcommands(subcommand).mut_args(shorten_description);
        match PAGES.iter().find(|page| page.command == subcommand.get_name()) {
            Some(page) => page.apply(subcommand),
            None => subcommand,
        }
    })
}

impl Page {
    fn apply(&self, command: Command) -> Command {
        let select = |argument: Arg| {
            let Some(name) = argument.get_long() else { return argument };
            match self.options.split(' ').position(|option| option == name) {
                Some(position) => argument.display_order(position),
                None => argument.hide_short_help(true),
            }
        };
        command.mut_args(select).after_help(format!("Examples:{}\n\nUse `--help` to see all options.", self.examples))
    }
}

/// Keeps the first sentence, and the default if it is short.
fn shorten_description(argument: Arg) -> Arg {
    let help = argument.get_help().map_or_default(ToString::to_string);
    let (description, default) = help.split_once(" [default: ").unwrap_or((&help, ""));
    let sentence = description.split(". ").next().unwrap_or_default();

    // The clauses after a semicolon describe special cases.
    let default = default.split([';', ']']).next().unwrap_or_default();
    let has_short_default = (1..=MAX_DEFAULT_CHARS).contains(&default.len());
    let help = if has_short_default { format!("{sentence} [default: {default}]") } else { sentence.to_owned() };
    argument.help(help).help_heading(Resettable::Reset)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Arguments;

    #[test]
    fn every_everyday_option_exists() {
        let root = shorten(Arguments::command());
        let maelstrom = root.find_subcommand("maelstrom").unwrap();
        for page in PAGES {
            let command = root.find_subcommand(page.command).or(maelstrom.find_subcommand(page.command)).unwrap();
            for option in page.options.split(' ') {
                assert!(
                    command.get_arguments().any(|argument| argument.get_long() == Some(option)),
                    "{} --{option}",
                    page.command
                );
            }
        }
    }
}
