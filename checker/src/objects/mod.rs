//! Objects that are judged by rules of their own, without a search for an order of all operations.
//!
//! | objects | checkers |
//! |---|---|
//! | sets | [`set_full`], [`final_set`] |
//! | queues and logs | [`total_queue`], [`unordered_queue`], [`kafka`], [`mailbox`] |
//! | counters, numbers that grow | [`counter`], [`pn_counter`], [`growing`], [`growing_map`] |
//! | predicate reads | [`adya_g2`] |
//! | locks, leaders, names | [`fencing`], [`leader`], [`single_holder`], [`kept_names`], [`unique`] |
//! | processes | [`runs_once`] |
//! | applications | [`auction`], [`presence`], [`word_count`] |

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
