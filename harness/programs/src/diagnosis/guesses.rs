//! Describes the guesses on which a verdict depends, each with the config line that makes it explicit.
//!
//! A guess about an application's conventions may make a run inconclusive. It may decide between valid and invalid only
//! if it is recorded with [`record_guess`](crate::diagnosis::records::checks::record_guess).

use netsplit_core::recording::Recording;
use netsplit_core::untrusted::sanitize;

use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::{Assumption, Guess, Subject};

/// The maximum length of the name of an action or a rule.
const MAX_NAME_CHARS: usize = 120;

/// The settings that say how to read a whole list.
pub const PAGING_ADVICE: &str = "Read all pages with `{offset}`, `{page0}` or `{page1}` under the parameter name that the \
    server expects, or set `next_page = \"none\"` if there are no pages";

/// Returns one description for each guess of a run, without the final period.
pub fn describe_all(recording: &Recording) -> Vec<String> {
    recording.annotations.guesses.iter().map(describe).collect()
}

fn describe(Guess { subject, assumption, .. }: &Guess) -> String {
    let subject = match subject {
        Subject::Action(name) => format!("The action {}", code(name)),
        Subject::Rule(name) => format!("The rule \"{}\"", sanitize(name, MAX_NAME_CHARS)),
    };
    let setting = |key: &str, value: toml::Value| code(&format!("{key} = {value}"));
    let names = |names: &[String]| names.iter().map(|name| code(name)).collect::<Vec<_>>().join(" or ");
    let text = match assumption {
        Assumption::Deletes(actions) => format!(
            "excused missing IDs, because {} seems to delete them. If it does, set {}. If not, set `deleted_by = []`",
            names(actions),
            setting("deleted_by", actions.clone().into())
        ),
        Assumption::DoesNotDelete(actions) => format!(
            "assumed that {} does not delete the IDs that it used. If it does, set {}",
            names(actions),
            setting("deleted_by", actions.clone().into())
        ),
        Assumption::ResponseIsFailure(action) => format!(
            "excused missing IDs, because the responses to {} looked like failures despite their status. In that \
             action, list a part of such a response in `unknown`, `refused` or `ok`",
            code(action)
        ),
        Assumption::ResponseIsSuccess(response) => format!(
            "counted responses such as {} as successes, although only missing IDs got them. If they are refusals, list a \
             part of them in the action's `refused`",
            code(response)
        ),
        Assumption::PageIsSuccess => "got an HTML page with status 200, which counted as a success although it may \
            show an error. List a text of the success page in `ok`, and set `refused = 200`"
            .to_owned(),
        Assumption::RefusalIsRecovery(status) => format!(
            "was still refused{} for an object on which it had failed, which counted as a recovery. If the response is \
             expected, list it in `refused`. If not, the object may still be locked",
            status.map_or_default(|status| format!(" with status {status}"))
        ),
        Assumption::LogsIn(paths) => format!(
            "repeated the requests that seem to log in, because the login had ended. If they do, set {} at the top level",
            setting("login_paths", paths.clone().into())
        ),
        Assumption::ListIsComplete => {
            format!("assumed that it read the whole list, but a page may be missing. {PAGING_ADVICE}")
        }
        Assumption::LinksToNextPage(pointer) => format!(
            "followed a link in the response as the next page. If it is one, set {}. If not, set `next_page = \"none\"`",
            setting("next_page", pointer.clone().into())
        ),
        Assumption::PagesStartAtZero => {
            "also read page 0, because the server seems to count from 0. If it does, write `{page0}` for `{page}`"
                .to_owned()
        }
        Assumption::MissingIsZero => {
            "counted a missing value as 0. If the value may be missing, set `allow_missing = true`".to_owned()
        }
        Assumption::NullIsIgnored => {
            "ignored null values. If a value may be null, set `allow_missing = true`".to_owned()
        }
        Assumption::ErrorOutputIsHarmless => "accepted an empty result, although its command printed to standard \
            error. If that output is harmless, append `2>/dev/null`"
            .to_owned(),
    };
    format!("{subject} {text}")
}
