//! Six interactive lessons on distributed systems. Each lesson is a web page that teaches one concept.
//!
//! Everything that the reader sees, steps through or changes comes from the recording of a simulated run.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`lesson`] | Defines the structure of a lesson. |
//! | [`cache`], [`failover`], [`quorum`], [`merge`], [`raft`], [`commit`] | Contain the six lessons. |
//! | [`lesson_run`] | Executes a lesson's runs and attaches notes and quiz questions to their events. |
//! | [`playback`], [`nodes`], [`clients`], [`messages`] | Turn a recording into a timeline of states and messages. |
//! | [`events`] | Describes each event in a sentence. |
//! | [`diagram`] | Draws the diagram for a point in time. |
//! | [`page`] | Renders the HTML page, which `player.js` animates with `stage.js`. |

mod cache;
mod clients;
mod commit;
mod diagram;
mod events;
mod failover;
mod lesson;
mod lesson_run;
mod merge;
pub(crate) mod messages;
mod nodes;
mod page;
pub(crate) mod playback;
mod quorum;
mod raft;

use crate::registry::Registry;
use lesson::Lesson;
use lesson_run::LessonRun;

pub use page::SCRIPT;

/// The name of the lessons directory, which is next to the index page.
pub const LESSONS_DIR: &str = "lessons";

/// The name of the subdirectory of the lessons directory that holds the capsules of the runs.
pub const RUNS_DIR: &str = "runs";

/// All lessons, in teaching order.
static LESSONS: [Lesson; 6] =
    [cache::LESSON, failover::LESSON, quorum::LESSON, merge::LESSON, raft::LESSON, commit::LESSON];

/// A lesson's entry on the index page.
pub struct IndexEntry {
    /// The title of the lesson.
    pub title: &'static str,
    /// The summary that the index shows below the title.
    pub teaser: &'static str,
    /// The path of the lesson's page, relative to the directory of the index page.
    pub path: String,
}

/// Returns the index entries of all lessons, in teaching order.
pub fn index_entries() -> impl Iterator<Item = IndexEntry> {
    let to_entry = |lesson: &Lesson| IndexEntry {
        title: lesson.title,
        teaser: lesson.teaser,
        path: format!("{LESSONS_DIR}/{}.html", lesson.name),
    };
    LESSONS.iter().map(to_entry)
}

/// Generates the HTML pages of all lessons and the capsules of their runs. Returns each file's contents, paired with
/// its path relative to the lessons directory.
///
/// Returns an error that names the lesson if a run fails or does not contain an event that the lesson refers to.
pub fn generate_files(registry: &Registry) -> Result<Vec<(String, String)>, String> {
    let mut files = Vec::new();
    for (lesson_index, lesson) in LESSONS.iter().enumerate() {
        let mut runs = Vec::new();
        for scenario in lesson.scenarios {
            let run = LessonRun::execute(lesson, scenario, registry);
            runs.push(run.map_err(|message| format!("lesson {}, run {}: {message}", lesson.name, scenario.name))?);
        }
        files.push((format!("{}.html", lesson.name), page::render_html(&LESSONS, lesson_index, &runs)));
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
