//! The options for nodes that implement the Maelstrom protocol.

pub mod options;
mod topology;

pub use options::Maelstrom;
