//! Registers on unmodified tokio libraries: openraft in [`raft`], and tonic in [`grpc`].

pub mod grpc;
pub mod raft;
