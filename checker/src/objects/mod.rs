//! Checkers that apply object-specific rules instead of searching for an order of all operations.
//!
//! | Objects | Checkers |
//! |---|---|
//! | Sets | [`set_full`], [`final_set`] |
//! | Queues and logs | [`total_queue`], [`unordered_queue`], [`kafka`], [`mailbox`] |
//! | Counters and monotonic numbers | [`counter`], [`pn_counter`], [`monotonic`], [`monotonic_map`] |
//! | Predicate reads | [`adya_g2`] |
//! | Locks, leaders and names | [`fencing`], [`leader`], [`single_holder`], [`name_retention`], [`unique`] |
//! | Processes | [`runs_once`] |
//! | Applications | [`auction`], [`presence`], [`word_count`] |

#[doc(hidden)]
pub mod adya_g2;
#[doc(hidden)]
pub mod auction;
#[doc(hidden)]
pub mod availability;
pub mod counter;
pub mod fencing;
pub mod final_set;
pub mod kafka;
pub mod leader;
#[doc(hidden)]
pub mod mailbox;
#[doc(hidden)]
pub mod monotonic;
#[doc(hidden)]
pub mod monotonic_map;
#[doc(hidden)]
pub mod name_retention;
pub mod pn_counter;
#[doc(hidden)]
pub mod presence;
mod regression;
#[doc(hidden)]
pub mod runs_once;
pub mod set_full;
pub mod single_holder;
pub mod total_queue;
pub mod unique;
pub mod unordered_queue;
#[doc(hidden)]
pub mod word_count;
