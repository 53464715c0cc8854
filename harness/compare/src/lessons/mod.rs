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
use take::LessonRun;

pub use page::SCRIPT;

/// The folder of the lessons, beside the index.
pub const LESSONS_DIR: &str = "lessons";

/// The runs that they are made of, in that folder.
pub const RUNS_DIR: &str = "runs";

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
        path: format!("{LESSONS_DIR}/{}.html", lesson.name),
    };
    LESSONS.iter().map(entry)
}

/// Every file of the lessons by its path in their folder: the pages, and the runs that they are made of. An `Err` says which lesson
/// says something that its run does not show.
pub fn generate_files(registry: &Registry) -> Result<Vec<(String, String)>, String> {
    let mut files = Vec::new();
    for (lesson_index, lesson) in LESSONS.iter().enumerate() {
        let runs = lesson
            .scenarios
            .iter()
            .map(|scenario| LessonRun::execute(lesson, scenario, registry))
            .collect::<Result<Vec<LessonRun>, String>>()?;
        files.push((format!("{}.html", lesson.name), page::html(&LESSONS, lesson_index, &runs)));
        for run in &runs {
            let capsule = serde_json::to_string_pretty(&run.capsule).expect("a capsule serializes to JSON");
            files.push((format!("{RUNS_DIR}/{}.json", run.scenario.name), format!("{capsule}\n")));
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::Overall;

    fn run_all_lessons() -> Vec<(&'static Lesson, Vec<LessonRun>)> {
        let registry = Registry::builtin();
        let run_lesson = |lesson: &'static Lesson| {
            let runs = lesson
                .scenarios
                .iter()
                .map(|scenario| LessonRun::execute(lesson, scenario, &registry))
                .collect::<Result<Vec<_>, _>>();
            (lesson, runs.unwrap_or_else(|error| panic!("{error}")))
        };
        LESSONS.iter().map(run_lesson).collect()
    }

    #[test]
    fn every_lesson_has_an_invalid_original_run_and_a_valid_variation() {
        for (lesson, runs) in run_all_lessons() {
            let verdicts: Vec<Overall> = runs.iter().map(|run| run.capsule.verdict).collect();
            assert_eq!(verdicts[0], Overall::Invalid, "{}", lesson.name);
            assert!(verdicts[1..].contains(&Overall::Valid), "{}: {verdicts:?}", lesson.name);
        }
    }

    #[test]
    fn every_question_has_one_correct_choice_and_a_reply_per_choice() {
        for (lesson, runs) in run_all_lessons() {
            let questions: Vec<_> = runs.iter().flat_map(|run| &run.questions).collect();
            assert!(!questions.is_empty(), "{} has no questions", lesson.name);
            for question in questions {
                let correct_count = question.choices.iter().filter(|choice| choice.is_right).count();
                assert_eq!(correct_count, 1, "{}: {}", lesson.name, question.asks);
                assert!(question.choices.iter().all(|choice| !choice.reply.is_empty()));
            }
        }
    }

    #[test]
    fn pages_are_small_self_contained_and_deterministic() {
        let files = generate_files(&Registry::builtin()).unwrap();
        assert_eq!(files, super::generate_files(&Registry::builtin()).unwrap());
        for (name, page) in files.iter().filter(|(name, _)| !name.starts_with(RUNS_DIR)) {
            assert!(page.len() < 150_000, "{name} has {} bytes", page.len());
            assert!(
                !page.contains("src=") && !page.contains("url(") && !page.contains("@import"),
                "{name} loads an external resource"
            );
        }
    }
}
