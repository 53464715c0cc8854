//! An empty replacement for criterion. The `[patch]` table of the workspace gives the reason.
