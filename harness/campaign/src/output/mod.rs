//! The last stage of a campaign, which presents the outcome to readers and to CI systems.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`next_steps`] | Lists the suspect commits of a finding, and the commands to replay, bisect and keep it. |
//! | [`summary`] | Formats the results as Markdown and as text for the terminal. |
//! | `page`, `coverage` | Render the HTML page, and count what the campaign has tested. |
//! | [`junit`], [`github`] | Report the results to CI systems. |
//! | `reports` | Writes all of these files, and isolates their failures. |
//! | [`runs_table`] | Writes `runs.csv`, which has one row for each run. |

pub(crate) mod coverage;
pub mod github;
pub mod junit;
pub mod next_steps;
pub(crate) mod page;
pub(crate) mod reports;
pub mod runs_table;
pub mod summary;
