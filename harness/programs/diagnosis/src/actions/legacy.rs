//! Reads the histories of plans that lack `Behavior::Evidence`, which name neither the step nor the whole response.

use super::{Action, Case, Completion};

/// Returns whether any step of the action lists the response in `refused` or `unknown`.
pub(super) fn is_listed(case: &Case, Completion { event, record, .. }: &Completion<'_>) -> bool {
    let action = case.deployment().application().actions.get(&*event.f);
    action.into_iter().flat_map(Action::all_steps).flat_map(|step| [&step.refused, &step.unknown]).any(|list| {
        list.statuses.iter().any(|status| record.status == Some((*status).into()))
            || list.texts.iter().any(|text| record.response.as_ref().is_some_and(|response| response.contains(text)))
    })
}
