//! Parses seeds and seed ranges from user input, and derives the seeds of replacement runs.

use std::ops::Range;

use super::faults::Planner;

/// The most runs that replace one wasted run.
const MAX_REPLACEMENTS: usize = 3;

/// The distance between a seed and its replacements. It is prime, so that they differ in every choice that cycles.
const REPLACEMENT_STRIDE: u64 = 1_000_000_000_039;

/// Returns the seeds that may replace a run whose faults hit nothing or let too few requests through. There are none
/// unless the seed chose the faults at random.
pub fn replacements(seed: u64, nemesis: &str, planner: &dyn Planner) -> impl Iterator<Item = u64> + use<> {
    let is_random = nemesis != netsplit_nemesis::NONE.name && !planner.enumerates_scenarios(nemesis);
    (1..if is_random { 1000 } else { 1 }).map(move |step| seed.wrapping_add(step * REPLACEMENT_STRIDE))
}

/// Returns `original` unless it is wasted. Otherwise, returns the first of the next few `replacements` that is not wasted. If
/// they all are, the system probably does not work, and `original` shows that.
pub fn replace_if_wasted<T, E>(
    original: T,
    replacements: impl Iterator<Item = Result<T, E>>,
    is_wasted: impl Fn(&T) -> bool,
) -> Result<T, E> {
    if !is_wasted(&original) {
        return Ok(original);
    }
    replacements.take(MAX_REPLACEMENTS).find(|run| !run.as_ref().is_ok_and(&is_wasted)).unwrap_or(Ok(original))
}

/// Parses a single seed such as `7`, or a range such as `0..50`. The end of a range is exclusive.
pub fn parse(text: &str) -> Result<Range<u64>, String> {
    if let Some(suggestion) = suggest_range(text) {
        return Err(format!("`{text}` is not a valid seed range; write `{suggestion}` (the end is exclusive)"));
    }
    let parse_seed = |text: &str| text.parse::<u64>().map_err(|error| format!("`{text}` is not a valid seed: {error}"));
    let range = match text.split_once("..") {
        None => {
            let seed = parse_seed(text)?;
            seed..seed.checked_add(1).ok_or("the largest seed is 18446744073709551614")?
        }
        Some((from, to)) => parse_seed(from)?..parse_seed(to)?,
    };
    if range.is_empty() { Err(format!("the seed range `{text}` is empty (the end is exclusive)")) } else { Ok(range) }
}

/// Formats a seed as `--seed 7`, and a range as `--seeds 0..50`.
pub fn flag(seeds: &str) -> String {
    if seeds.contains("..") { format!("--seeds {seeds}") } else { format!("--seed {seeds}") }
}

/// Converts an inclusive range such as `0-3`, `0..=3` or `0:3` to the supported syntax (`0..4`).
fn suggest_range(text: &str) -> Option<String> {
    let (from, to) = ["..=", "-", ":"].into_iter().find_map(|separator| text.split_once(separator))?;
    let (from, to): (u64, u64) = (from.trim().parse().ok()?, to.trim().parse().ok()?);
    Some(format!("{from}..{}", to.checked_add(1)?))
}

/// Returns the seeds selected by the values of `NETSPLIT_SEED` and `NETSPLIT_SEEDS`. Falls back to `default_seeds` if
/// they are not set.
pub fn from_env_values(
    default_seeds: Range<u64>,
    seed: Option<String>,
    count: Option<String>,
) -> Result<Range<u64>, String> {
    let range =
        seed.map_or(Ok(default_seeds), |text| parse(&text).map_err(|error| format!("NETSPLIT_SEED: {error}")))?;
    let Some(count) = count else { return Ok(range) };
    let count: u64 = count.parse().map_err(|error| format!("NETSPLIT_SEEDS: `{count}` is not a number: {error}"))?;
    let end = range.start.checked_add(count).filter(|end| *end > range.start);
    Ok(range.start
        ..end.ok_or(format!(
            "NETSPLIT_SEEDS: cannot run {count} seeds; the count must be positive and the last seed must fit in 64 bits"
        ))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_the_supported_range_syntax() {
        for range in ["0-3", "0..=3", "0:3", "0 - 3"] {
            assert!(parse(range).is_err_and(|error| error.contains("write `0..4`")), "{range}");
        }
        assert!(parse("-1").is_err_and(|error| !error.contains("write")));
        assert_eq!(parse("0..4"), Ok(0..4));
    }

    #[test]
    fn env_vars_select_the_first_seed_and_the_count() {
        let seeds_for = |seed: Option<&str>, count: Option<&str>| {
            from_env_values(0..10, seed.map(str::to_owned), count.map(str::to_owned))
        };
        assert_eq!(seeds_for(None, None), Ok(0..10));
        assert_eq!(seeds_for(Some("7"), None), Ok(7..8));
        assert_eq!(seeds_for(Some("3..9"), None), Ok(3..9));
        assert_eq!(seeds_for(None, Some("50")), Ok(0..50));
        assert_eq!(seeds_for(Some("7"), Some("2")), Ok(7..9));
        assert!(seeds_for(Some("x"), None).is_err() && seeds_for(None, Some("0")).is_err());
    }
}
