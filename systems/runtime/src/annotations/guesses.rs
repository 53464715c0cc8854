//! The guesses about an application's conventions on which the verdict of a run depends.

/// Something that netsplit assumed because the config does not say it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Guess {
    /// The part of the config that could make the assumption explicit.
    pub subject: Subject,
    /// What was assumed.
    pub assumption: Assumption,
}

impl Guess {
    /// Creates a guess.
    pub fn new(subject: Subject, assumption: Assumption) -> Guess {
        Guess { subject, assumption }
    }
}

/// An action or a rule, by name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// An action or a setup table.
    Action(String),
    /// A rule.
    Rule(String),
}

/// The kinds of assumptions. They hold nothing that varies from run to run, so that a batch reports each only once.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assumption {
    /// These actions delete IDs, which excused a missing ID.
    Deletes(Vec<String>),
    /// These actions do not delete IDs, although they used every missing ID.
    DoesNotDelete(Vec<String>),
    /// A response of this action reports a failure despite its status, which excused a missing ID.
    ResponseIsFailure(String),
    /// A response of this form acknowledges a write, although no ID with such a response was found.
    ResponseIsSuccess(String),
    /// A page that directly answers a write acknowledges it.
    PageIsSuccess,
    /// A refusal with this status shows a recovery, although the object has not worked since a fault.
    RefusalIsRecovery(Option<i64>),
    /// The requests to these paths log in, so they were repeated after the login had ended.
    LogsIn(Vec<String>),
    /// The response is the whole list, although it looks like one page.
    ListIsComplete,
    /// The member at this JSON pointer links to the next page.
    LinksToNextPage(String),
    /// The server counts pages from 0.
    PagesStartAtZero,
    /// A missing value is 0.
    MissingIsZero,
    /// A null value is within the limits.
    NullIsIgnored,
    /// A command that printed only to standard error has succeeded.
    ErrorOutputIsHarmless,
}
