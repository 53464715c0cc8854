//! The replica role. A replica accepts entries from the primary of the highest epoch that it knows. It discards its own
//! log if that log has diverged from the primary's log.

use super::server::Server;
use super::{LogSegment, Replication, Reply};
use crate::node::disk::DiskError;

impl Server {
    /// Applies entries from the primary, and replies with the resulting log position.
    pub(super) async fn handle_replicate(&self, segment: LogSegment) -> Reply {
        self.observe_leadership(segment.reign.clone());
        let result = match self.apply_segment(segment) {
            Ok(()) => self.sync_log().await,
            Err(error) => Err(error),
        };
        match result {
            // Later segments of a stream can arrive during the sync, and are not durable yet.
            Ok(durable_end) if self.variant.replication == Replication::Stream => {
                Reply::At(self.leadership(), durable_end)
            }
            Ok(_) => self.status_reply(),
            Err(error) => Reply::Uncertain(error.to_string()),
        }
    }

    /// Reads the target of a link from this node's copy, and waits until the state that it observed is durable.
    pub(super) async fn read_locally(&self, code: &str) -> Result<Option<String>, DiskError> {
        let target = self.state().store.target(code);
        self.sync_log().await?;
        Ok(target)
    }

    fn apply_segment(&self, segment: LogSegment) -> Result<(), DiskError> {
        let mut state = self.state();
        if segment.reign != state.persistent_state.reign || segment.reign.primary == self.node_id {
            return Ok(());
        }
        let log_end = state.store.log_end();
        match segment.onto {
            Some(base_position) if base_position == log_end => {
                state.has_matched_primary = true;
                state.store.append(segment.entries)
            }
            // Replace the log at most once per reign. A duplicated or reordered full copy must not undo later entries.
            None if !state.has_matched_primary => {
                tracing::info!(
                    "discards its log of {} commands and copies the log of {} ({} commands)",
                    log_end.offset,
                    segment.reign.primary,
                    segment.entries.len()
                );
                state.has_matched_primary = true;
                state.store.replace_log(segment.entries)
            }
            _ => Ok(()),
        }
    }
}
