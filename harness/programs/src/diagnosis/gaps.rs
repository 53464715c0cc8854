//! Keeps the differences between the simulation and a real deployment from deciding a verdict.
//!
//! | Difference | The verdict that becomes inconclusive |
//! |---|---|
//! | A message or a file did not reach another node. | Every verdict |
//! | A power loss kept unsynced data. | A pass |
//! | A service lacked an outside host, or a Compose setting. | A server error without any fault |

use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_checker::{Cause, Verdict};
use netsplit_core::judge::precedence::Detection;
use netsplit_core::judge::{CheckerResult, SETUP_CHECKER, unanswered};
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_runtime::platform::{Gap, GapKind};

use crate::config_types::ProgramConfig;
use crate::diagnosis::checks::describe::code;

/// Returns a finding that hides all others, if the nodes could not communicate as they would in a real deployment.
pub(super) fn find_lost_communication(recording: &Recording) -> Option<Detection> {
    let mut gaps = recording.annotations.gaps.iter();
    let gap = gaps.find(|gap| matches!(gap.kind, GapKind::DroppedMulticast | GapKind::UnsharedFile))?;
    Some(undecided(SETUP_CHECKER, describe(gap)))
}

/// Returns a doubt if a power loss was milder than it could have been.
pub(super) fn find_weakened_fault(recording: &Recording) -> Option<Detection> {
    let mut gaps = recording.annotations.gaps.iter();
    let gap = gaps.find(|gap| matches!(gap.kind, GapKind::UntrackedMapping | GapKind::DurableSharedEntry))?;
    Some(Detection::Doubt(describe(gap)))
}

/// Returns an inconclusive finding if the simulation may have caused the failure of a request that ran in `period`.
pub(super) fn explain_failed_request(
    case: &Case,
    recording: &Recording,
    period: &RangeInclusive<Duration>,
) -> Option<Detection> {
    let mut gaps = recording.annotations.gaps.iter();
    let outside_host = gaps.find(|gap| gap.kind == GapKind::OutsideHost && period.contains(&gap.at));
    let reason = outside_host.map(describe).or_else(|| describe_ignored_setting(case))?;
    Some(undecided(unanswered::CHECKER_NAME, format!("a request got a server error without any fault, but {reason}")))
}

fn undecided(checker: &str, reason: String) -> Detection {
    let verdict = Verdict::Unknown(Cause::Undecided(reason));
    Detection::Result(CheckerResult { checker: checker.into(), verdict })
}

fn describe(Gap { node, kind, subject, .. }: &Gap) -> String {
    let subject = code(subject);
    match kind {
        GapKind::DroppedMulticast => format!(
            "{node} sent a datagram to {subject}, and the simulated network has neither multicast nor broadcast. Give \
             the nodes a list of their peers"
        ),
        GapKind::UnsharedFile => format!(
            "{node} did not see what another node wrote to {subject}, because each node has its own copy of that \
             directory. Keep shared data in a named volume of its own"
        ),
        GapKind::UntrackedMapping => format!(
            "a power loss on {node} could not discard the unsynced writes to {subject}, because `mprotect` made its \
             mapping writable. Map the file with `PROT_WRITE`"
        ),
        GapKind::DurableSharedEntry => format!(
            "a power loss on {node} could not undo the unsynced directory entry {subject}, because it is in a shared \
             volume. Sync the directory after the change, or give the node a volume of its own"
        ),
        GapKind::OutsideHost => {
            format!(
                "{node} could not reach {subject}, which is outside the simulation. Add a mock service for that host"
            )
        }
    }
}

fn describe_ignored_setting(case: &Case) -> Option<String> {
    let mut services = case.program_config()?.application.services.iter();
    let (service, setting) = services.find_map(|(name, service)| Some((name, service.ignored_settings.first()?)))?;
    Some(format!(
        "the setting {} of {} has no effect in the simulation. Remove it, or make the service work without it",
        code(setting),
        code(service)
    ))
}
