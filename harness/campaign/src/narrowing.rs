//! Repeats a failed run with fewer faults, because a campaign has time to shrink only a few of its failed runs.
//!
//! A bug that needs no fault is distinct from a bug that needs one. Likewise, the faults that a known issue lists must not
//! hide a bug that the run's other faults trigger.

use std::collections::BTreeSet;

use crate::execution::pool::Pool;
use crate::execution::record::{RunOutcome, RunRecord};
use crate::findings::known_issues::KnownIssue;
use crate::specification::spec::Spec;

/// Records which findings of a run also occur with fewer faults.
pub(crate) fn narrow_findings(record: &mut RunRecord, spec: &Spec, known_issues: &[KnownIssue], pool: &Pool<'_>) {
    let RunRecord { canary: false, cell, seed, ended: RunOutcome::Judged(summary), .. } = record else { return };
    // Only a failed run lists its families.
    if summary.families.is_empty() {
        return;
    }

    let params = spec.run_params(cell, *seed);
    let fault_free_signatures = pool.signatures_under(&params, &BTreeSet::new());
    for finding in &mut summary.found {
        let signature = finding.signature(&cell.system);
        finding.without_faults = fault_free_signatures.contains(&signature);

        let issues = known_issues.iter().filter(|issue| issue.has_signature(&signature));
        let listed: BTreeSet<String> = issues.flat_map(|issue| &issue.under).flatten().cloned().collect();
        let unlisted = &summary.families - &listed;
        let has_both_kinds = !unlisted.is_empty() && unlisted != summary.families;
        if has_both_kinds && !finding.without_faults && pool.signatures_under(&params, &unlisted).contains(&signature) {
            finding.unlisted_families = unlisted;
        }
    }
}
