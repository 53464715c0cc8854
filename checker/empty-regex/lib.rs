//! An empty replacement for regex. The `[patch]` table of the workspace gives the reason.
