//! Presents measured systems side by side: the output of `netsplit compare`, and the first table of `netsplit matrix`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `rows` | Defines the rows of the table. |
//! | `cell`, `summary` | Format one cell, and lay out the table. |
//! | `notes` | Writes the title, the caveats and the descriptions of anomalies. |
//! | `trade_offs` | States what each design gives up. |
//! | `csv` | Produces the machine-readable tables. |
//! | `page`, `chart` | Render the HTML page. |

pub(crate) mod cell;
mod chart;
mod csv;
mod notes;
mod page;
pub(crate) mod rows;
pub(crate) mod summary;
mod trade_offs;

pub use csv::{results_table, runs_table};
pub(crate) use notes::{describe_anomaly, describe_inconclusive};
pub use notes::{describe_example, notes, title};
pub use page::{ListedAnomaly, render_html};
pub use rows::summary;
pub use trade_offs::trade_offs;
