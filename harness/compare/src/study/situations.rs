//! Reads the names of situations in a study.

use netsplit_core::suggestions::unknown_name_message;

use super::entry::{Entry, Mistake};
use crate::inputs::situation::{REGION_ISOLATION, Situation};
use crate::registry::Registry;

/// Looks up `name`, which is the key or the value of `entry`.
pub(super) fn read_situation(entry: &Entry<'_>, name: &str, region_count: usize) -> Result<Situation, Mistake> {
    let situation = Situation::from_name(name);
    if region_count < 2 && (situation == Situation::RegionLoss || name == REGION_ISOLATION) {
        return Err(entry.mistake(format_args!("`{name}` needs at least two regions; list them under `[regions]`")));
    }
    if !matches!(situation, Situation::Nemesis(_)) {
        return Ok(situation);
    }

    let registry = Registry::builtin();
    let Ok(nemeses) = registry.parse_nemesis_list(name) else {
        let built_in = Situation::BUILT_IN;
        let mut names: Vec<&str> = built_in.iter().map(Situation::name).chain([REGION_ISOLATION]).collect();
        names.extend(
            registry
                .nemeses()
                .iter()
                .map(|nemesis| nemesis.name)
                .filter(|name| !Situation::from_name(name).is_standard()),
        );
        return Err(entry.mistake(unknown_name_message(("situation", "situations"), name, &names)));
    };
    Ok(Situation::from_name(&nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join("+")))
}
