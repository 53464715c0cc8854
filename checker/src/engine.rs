//! The choice between the algorithms that decide linearizability.

/// The algorithm that decides linearizability.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Engine {
    /// Uses a near-linear engine if one applies, and the general engine otherwise.
    #[default]
    Own,
    /// Always uses the general engine.
    General,
    /// Uses porcupine-rs, which requires the `porcupine` feature. netsplit still computes the evidence for an invalid
    /// verdict.
    Porcupine,
    /// Runs both `Own` and `Porcupine`, which must agree. Requires the `porcupine` feature. See
    /// [`is_disagreement`](crate::linearizable::is_disagreement).
    Both,
}
