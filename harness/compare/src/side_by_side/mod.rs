//! Presents measured systems side by side: the output of `netsplit compare`, and the first table of `netsplit matrix`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `overview`, `remarks`, `grid` | Build the default screen: the table, the remarks below it, and the requirements. |
//! | `situations` | Presents the table of situations. |
//! | `rows`, `figure_cells` | Define the rows of the detailed table, and those that a study adds. |
//! | `summary` | Lays out a table. |
//! | `notes` | Writes the title, the caveats and the descriptions of anomalies. |
//! | `csv` | Produces the machine-readable tables. |
//! | `page`, `markdown` | Render the HTML page and the Markdown file. |
//! | `chart`, `plot`, `latency_plot`, `staleness_plots`, `sweep_plots` | Draw the plots of the page. |

mod chart;
mod csv;
mod figure_cells;
mod grid;
mod latency_plot;
mod markdown;
mod notes;
mod overview;
mod page;
mod plot;
mod remarks;
mod rows;
mod situations;
mod staleness_plots;
mod summary;
mod sweep_plots;

pub use csv::{results_table, runs_table, staleness_table};
pub use figure_cells::region_summaries;
pub use grid::grid;
pub use markdown::render_markdown;
pub use notes::{describe_example, grid_title, notes, title, warnings};
pub use overview::overview;
pub use page::{Conclusions, ListedAnomaly, describe_change, render_html};
pub use remarks::{explanations, next_comparison, remarks};
pub use rows::summary;
pub use situations::situations;
pub use summary::Summary;
