//! A *probe* is a run without faults that learns what a config does not state.
//!
//! | Module | Purpose |
//! |---|---|
//! | `startup_probe` | Measures how long the services of an application need to start |
//! | `timeouts` | Infers a server's timeouts from a fault-free run |
//! | [`observed_calls`] | Lists the calls between services in a fault-free run |
//! | `topology` | Observes which services of an application call each other |
//! | `observation_cache` | Keeps the observations between commands |

mod observation_cache;
pub mod observed_calls;
pub(super) mod startup_probe;
pub mod timeouts;
pub mod topology;
