//! The course section of the index page: six lessons, followed by exercises, the playground and the programming
//! exercises.

use std::path::Path;

use maud::{Html, html};
use netsplit_learn::lessons;

/// A self-study exercise with a model answer.
struct Exercise {
    question: &'static str,
    command: &'static str,
    answer: &'static str,
}

const EXERCISES: [Exercise; 4] = [
    Exercise {
        question: "Each node keeps an in-memory count of the pings that it sends. After a crash, can the count be too high, too low, or either?",
        command: "netsplit run ping-pong-volatile --workload ping --nemesis crash",
        answer: "The count can be too low, but never too high. The node restarts from 0, so acknowledged pings are missing. A count that is stored on disk survives the crash. Run ping-pong to compare.",
    },
    Exercise {
        question: "A link shortener caches each link on only one node, its owner. Consistent hashing selects the owner. If the owner crashes, can a client get a stale read?",
        command: "netsplit run redis-ring --workload register --nemesis crash --seeds 0..6",
        answer: "No stale read occurs in these six runs. The other nodes read from Redis, which has the latest value. Only writes wait for the owner to restart. A stale read requires a running owner that misses an update. For example, a write reaches Redis, but the response to the owner is lost.",
    },
    Exercise {
        question: "A distributed supervisor, such as Swarm or Horde in Elixir, runs one instance of each process in the cluster. During a partition, both sides start the same process. Which instance should a client trust? How must the state be designed so that no data is lost when one instance stops?",
        command: "netsplit run supervisor --workload children --nemesis partition",
        answer: "A client can trust either instance about the writes that it has acknowledged. A client cannot conclude that a missing write never happened, because the other instance may have it. After the partition heals, one instance hands its state to the other. The states must therefore be mergeable, like a grow-only set. This run uses such a state and loses nothing.",
    },
    Exercise {
        question: "Five nodes replicate a table in Mnesia, Erlang’s database. A partition separates two nodes from the other three, and writes on both sides return {atomic, ok}. What does the table contain after the partition heals, and who decides?",
        command: "netsplit run tables --workload set --nemesis halves",
        answer: "An operator decides. Each side assumed that the other side had crashed (mnesia_down) and kept accepting writes. When the partition heals, both sides report inconsistent_database and merge nothing. The operator selects master nodes and restarts the other nodes. The restarted nodes load the masters’ copy and lose the writes that they had acknowledged. With the majority table option, the minority side aborts writes instead of acknowledging them. Run tables-majority to compare.",
    },
];

pub(super) const TITLE: &str = "Six lessons in distributed systems";

/// Returns `true` if `root` contains all of the lesson files.
pub(super) fn exists_in(root: &Path) -> bool {
    lessons::index_entries().all(|lesson| root.join(lesson.path).is_file())
}

/// Renders the page header, which introduces the course and its intended audience.
pub(super) fn render_header() -> Html {
    html! {
        h1 { (TITLE) }
        p.lead {
            "A distributed system can fail in ways that a single computer cannot. Each lesson demonstrates one such failure. "
            "You step through a run, predict the outcome, and then change one thing to see whether the outcome differs."
        }
        p.lead { "The lessons assume no prior knowledge and take about ten minutes each." }
        p.lead {
            "Then try the " a href="#exercises" { "exercises" } ", the " a href="#playground" { "playground" }
            " and the " a href="#programming" { "programming exercises" } "."
        }
    }
}

/// Renders the list of lessons, the exercises and the notes for teachers.
pub(super) fn render_section() -> Html {
    html! {
        ol.course {
            @for lesson in lessons::index_entries() {
                li { a href=(lesson.path) { (lesson.title) } p { (lesson.teaser) } }
            }
        }
        h2 #exercises { "Exercises" }
        p { "The exercises require netsplit. Predict the result, run the command, and then check the answer." }
        ol {
            @for Exercise { question, command, answer } in &EXERCISES {
                li {
                    (question)
                    pre.command tabindex="0" { code { (command) } }
                    details { summary { "Show the answer" } p { (answer) } }
                }
            }
        }
        h2 #playground { "Break a cluster yourself" }
        p { "The playground opens in your browser. Crash nodes, cut links and solve its challenges:" }
        pre.command tabindex="0" { code { "netsplit playground --open" } }
        h2 #programming { "Write your own server" }
        p {
            "The programming exercises are a ping counter and a link shortener. "
            "Create a starter, and let netsplit grade each stage:"
        }
        pre.command tabindex="0" { code { "netsplit new --exercise shortener\ncd shortener\nnetsplit grade" } }
        h2 #teachers { "For teachers" }
        ul {
            li { "Each lesson is a self-contained HTML file that works offline, on a phone and in print. You can share this directory or a single file." }
            li { "Every diagram is generated from a recorded simulation. Each lesson ends with the commands that reproduce its runs." }
        }
    }
}

/// Returns the command of each exercise, so that a test can compare the answers with actual runs.
pub fn exercise_commands() -> [&'static str; 4] {
    EXERCISES.map(|exercise| exercise.command)
}
