//! The clients for HTTP, Redis, PostgreSQL and MySQL.
//!
//! Each protocol has one place that classifies its statuses or error codes. The rules that all protocols share are in
//! `outcome`.

pub(crate) mod compression;
pub(crate) mod framing;
pub(crate) mod http;
mod mysql;
mod postgres;
pub(crate) mod redis;
mod resp;
mod scram;
pub(crate) mod sql;
pub(crate) mod statements;
#[cfg(test)]
mod tests;
