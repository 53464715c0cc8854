//! Presents measured systems side by side: the output of `netsplit compare`, and the first table of `netsplit matrix`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `rows`, `figure_cells` | Define the rows of the table, and those that a study adds. |
//! | `cell`, `summary` | Format one cell, and lay out the table. |
//! | `notes` | Writes the title, the caveats and the descriptions of anomalies. |
//! | `trade_offs` | States what each design gives up. |
//! | `csv` | Produces the machine-readable tables. |
//! | `page`, `chart`, `staleness_plots` | Render the HTML page. |

pub(crate) mod cell;
mod chart;
mod csv;
pub(crate) mod figure_cells;
mod notes;
mod page;
pub(crate) mod rows;
mod staleness_plots;
pub(crate) mod summary;
mod trade_offs;

pub use csv::{results_table, runs_table, staleness_table};
pub use figure_cells::region_summaries;
pub(crate) use notes::{describe_anomaly, describe_inconclusive};
pub use notes::{describe_example, notes, title};
pub use page::{Conclusions, ListedAnomaly, describe_change, describe_finding, render_html};
pub use rows::summary;
pub use summary::Summary;
pub use trade_offs::trade_offs;
