//! Six lessons in distributed systems, each a page of one idea. Each is made of runs: what a reader sees, steps through and changes was
//! done by the program, and is read from its record.
//!
//! | part | what it is |
//! |---|---|
//! | [`lesson`] | what a lesson is made of |
//! | [`cache`], [`failover`], [`quorum`], [`merge`], [`raft`], [`commit`] | the lessons |
//! | [`take`] | its runs, done, with what is said and asked beside them |
//! | [`playback`]: [`nodes`], [`clients`], [`messages`] | what the record of a run shows from moment to moment |
//! | [`events`] | its events as sentences |
//! | [`stage`] | the picture of a moment |
//! | [`page`] | the page, which `player.js` makes move |

mod cache;
mod clients;
mod commit;
mod events;
mod failover;
mod lesson;
mod merge;
mod messages;
mod nodes;
mod page;
mod playback;
mod quorum;
mod raft;
mod stage;
mod take;

use crate::registry::Registry;
use lesson::Lesson;
use take::Done;

pub use page::SCRIPT;

/// The folder of the lessons, beside the index.
pub const FOLDER: &str = "lessons";

/// The runs that they are made of, in that folder.
pub const RUNS: &str = "runs";

/// In the order of a course.
static LESSONS: [Lesson; 6] =
    [cache::LESSON, failover::LESSON, quorum::LESSON, merge::LESSON, raft::LESSON, commit::LESSON];

/// A lesson as the index lists it.
pub struct Entry {
    /// The title of the lesson.
    pub title: &'static str,
    /// The summary that the index shows below the title.
    pub teaser: &'static str,
    /// Where its page is, from the folder of the index.
    pub path: String,
}

/// All lessons, in the order of a course.
pub fn all() -> impl Iterator<Item = Entry> {
    let entry = |lesson: &Lesson| Entry {
        title: lesson.title,
        teaser: lesson.teaser,
        path: format!("{FOLDER}/{}.html", lesson.name),
    };
    LESSONS.iter().map(entry)
}

/// Every file of the lessons by its path in their folder: the pages, and the runs that they are made of. An `Err` says which lesson
/// says something that its run does not show.
pub fn files(registry: &Registry) -> Result<Vec<(String, String)>, String> {
    let mut files = Vec::new();
    for (at, lesson) in LESSONS.iter().enumerate() {
        let runs =
            lesson.takes.iter().map(|take| Done::of(lesson, take, registry)).collect::<Result<Vec<Done>, String>>()?;
        files.push((format!("{}.html", lesson.name), page::html(&LESSONS, at, &runs)));
        for run in &runs {
            let capsule = serde_json::to_string_pretty(&run.capsule).expect("a capsule serializes to JSON");
            files.push((format!("{RUNS}/{}.json", run.take.name), format!("{capsule}\n")));
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::Overall;

    fn runs() -> Vec<(&'static Lesson, Vec<Done>)> {
        let registry = Registry::builtin();
        let of = |lesson: &'static Lesson| {
            let runs = lesson.takes.iter().map(|take| Done::of(lesson, take, &registry)).collect::<Result<Vec<_>, _>>();
            (lesson, runs.unwrap_or_else(|missing| panic!("{missing}")))
        };
        LESSONS.iter().map(of).collect()
    }

    #[test]
    fn every_lesson_breaks_a_promise_and_has_a_change_that_keeps_it() {
        for (lesson, runs) in runs() {
            let verdicts: Vec<Overall> = runs.iter().map(|run| run.capsule.verdict).collect();
            assert_eq!(verdicts[0], Overall::Invalid, "{}", lesson.name);
            assert!(verdicts[1..].contains(&Overall::Valid), "{}: {verdicts:?}", lesson.name);
        }
    }

    #[test]
    fn every_question_has_one_right_answer_and_a_reply_for_each() {
        for (lesson, runs) in runs() {
            let questions: Vec<_> = runs.iter().flat_map(|run| &run.questions).collect();
            assert!(!questions.is_empty(), "{} has no questions", lesson.name);
            for question in questions {
                let right = question.choices.iter().filter(|choice| choice.is_right).count();
                assert_eq!(right, 1, "{}: {}", lesson.name, question.asks);
                assert!(question.choices.iter().all(|choice| !choice.reply.is_empty()));
            }
        }
    }

    #[test]
    fn a_page_is_small_loads_nothing_and_is_the_same_every_time() {
        let files = files(&Registry::builtin()).unwrap();
        assert_eq!(files, super::files(&Registry::builtin()).unwrap());
        for (name, page) in files.iter().filter(|(name, _)| !name.starts_with(RUNS)) {
            assert!(page.len() < 150_000, "{name} has {} bytes", page.len());
            assert!(
                !page.contains("src=") && !page.contains("url(") && !page.contains("@import"),
                "{name} loads an external resource"
            );
        }
    }
}
