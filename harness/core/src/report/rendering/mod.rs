//! Arranges sentences, tables and figures as an HTML page, as Markdown or as terminal text.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`document`], [`table`] | The content of a report, independent of the output format |
//! | [`outline`] | The order of chapters and sections |
//! | [`sections`], [`figures`] | Build that content. |
//! | [`layout`] | The HTML template of all pages |
//! | [`page`], [`markdown`], [`terminal`] | The three output formats |

pub mod document;
pub(crate) mod figures;
pub mod layout;
pub(crate) mod markdown;
mod outline;
pub(crate) mod page;
pub(crate) mod sections;
pub mod table;
pub(crate) mod terminal;
