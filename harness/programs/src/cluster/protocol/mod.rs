//! The clients for HTTP, Redis, PostgreSQL and MySQL.
//!
//! Each protocol has one place that classifies its statuses or error codes. The rules that all protocols share are in
//! `outcome`.

mod compression;
pub(super) mod framing;
pub(super) mod http;
mod mysql;
mod postgres;
pub(super) mod redis;
mod resp;
mod scram;
pub(super) mod sql;
pub(super) mod statements;
#[cfg(test)]
mod tests;
