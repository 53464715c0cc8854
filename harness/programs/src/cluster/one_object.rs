//! Supports services that have a single register, counter or list. Their requests have no key, so the history must use
//! only one key.

use std::collections::BTreeSet;

use netsplit_workloads::Script;

use super::ClusterView;

const SINGLE_KEY: &str = "k0";

impl ClusterView<'_> {
    pub(super) fn has_one_object(&self, workload: &str) -> bool {
        self.request_table(workload).is_some_and(|table| !table.requests().iter().any(|request| request.has_key()))
    }

    /// Rewrites a workload's scripts to use a single key if its requests cannot distinguish keys.
    pub(crate) fn adapt_scripts(&self, workload: &str, mut scripts: Vec<Script>) -> Vec<Script> {
        if !self.has_one_object(workload) {
            return scripts;
        }
        let written_values: BTreeSet<i64> =
            scripts.iter().flatten().filter_map(|planned_op| planned_op.op.args.last()?.as_i64()).collect();
        let mut append_count = 0_u64;
        for op in scripts.iter_mut().flatten().map(|planned| &mut planned.op) {
            op.key = op.key.as_ref().map(|_| SINGLE_KEY.to_owned());
            // Written values increase over time, so the next smaller value is the latest write, which a compare-and-set
            // should expect.
            if let Some(old) = op.number(1).and_then(|new| written_values.range(..new).next_back()) {
                op.args[0] = (*old).into();
            }
            for step in op.args.iter_mut().filter(|step| step.is_array()) {
                step[1] = SINGLE_KEY.into();
                // Renumber the appends, because different lists may have used the same value.
                if step[0] == "append" {
                    append_count += 1;
                    step[2] = append_count.into();
                }
            }
        }
        scripts
    }
}
