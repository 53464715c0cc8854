//! Checkers that apply object-specific rules instead of searching for an order of all operations.
//!
//! | Objects | Checkers |
//! |---|---|
//! | Sets | [`set_full`], [`final_set`] |
//! | Queues and logs | [`total_queue`], [`unordered_queue`], [`kafka`], [`mailbox`] |
//! | Counters and monotonic numbers | [`counter`], [`pn_counter`], [`growing`], [`growing_map`] |
//! | Predicate reads | [`adya_g2`] |
//! | Locks, leaders and names | [`fencing`], [`leader`], [`single_holder`], [`kept_names`], [`unique`] |
//! | Processes | [`runs_once`] |
//! | Applications | [`auction`], [`presence`], [`word_count`] |

#[doc(hidden)]
pub mod adya_g2;
#[doc(hidden)]
pub mod auction;
pub mod counter;
pub mod fencing;
pub mod final_set;
#[doc(hidden)]
pub mod growing;
#[doc(hidden)]
pub mod growing_map;
pub mod kafka;
#[doc(hidden)]
pub mod kept_names;
pub mod leader;
#[doc(hidden)]
pub mod mailbox;
pub mod pn_counter;
#[doc(hidden)]
pub mod presence;
#[doc(hidden)]
pub mod runs_once;
pub mod set_full;
pub mod single_holder;
pub mod total_queue;
pub mod unique;
pub mod unordered_queue;
#[doc(hidden)]
pub mod word_count;
