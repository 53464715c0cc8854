//! Supports services that have a single register, counter or list. Their requests have no key, so the history must use
//! only one key.

use std::collections::BTreeSet;

use netsplit_workloads::Script;

use crate::config_types::ProgramCluster;

const SINGLE_KEY: &str = "k0";

impl ProgramCluster {
    /// Returns whether none of the workload's requests uses `{key}`, so that all operations act on a single object.
    pub(crate) fn has_single_object(&self, workload: &str) -> bool {
        self.request_table(workload).is_some_and(|table| !table.requests().iter().any(|request| request.has_key()))
    }

    /// Rewrites a workload's scripts to use a single key if its requests cannot distinguish keys.
    pub(crate) fn adapt_scripts(&self, workload: &str, mut scripts: Vec<Script>) -> Vec<Script> {
        if !self.has_single_object(workload) {
            return scripts;
        }
        let written_values: BTreeSet<i64> =
            scripts.iter().flatten().filter_map(|planned_op| planned_op.op.args.last()?.as_i64()).collect();
        let mut append_count = 0_u64;
        for op in scripts.iter_mut().flatten().map(|planned_op| &mut planned_op.op) {
            op.key = op.key.as_ref().map(|_| SINGLE_KEY.to_owned());
            // Written values increase over time, so the next smaller value is the latest write, which a compare-and-set
            // should expect.
            if let Some(expected_value) =
                op.number(1).and_then(|new_value| written_values.range(..new_value).next_back())
            {
                op.args[0] = (*expected_value).into();
            }
            for micro_op in op.args.iter_mut().filter(|micro_op| micro_op.is_array()) {
                micro_op[1] = SINGLE_KEY.into();
                // Renumber the appends, because different lists may have used the same value.
                if micro_op[0] == "append" {
                    append_count += 1;
                    micro_op[2] = append_count.into();
                }
            }
        }
        scripts
    }
}
