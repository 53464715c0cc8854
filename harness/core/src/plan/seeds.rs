//! Seeds, as a person writes them.

use std::ops::Range;

/// `7`, or `0..50` without its end.
pub fn parse(text: &str) -> Result<Range<u64>, String> {
    if let Some(meant) = other_range(text) {
        return Err(format!("`{text}` is not a valid seed range; write `{meant}` (the end is exclusive)"));
    }
    let number = |text: &str| text.parse::<u64>().map_err(|error| format!("`{text}` is not a valid seed: {error}"));
    let range = match text.split_once("..") {
        None => {
            let seed = number(text)?;
            seed..seed.checked_add(1).ok_or("the largest seed is 18446744073709551614")?
        }
        Some((from, to)) => number(from)?..number(to)?,
    };
    if range.is_empty() { Err(format!("the seed range `{text}` is empty (the end is exclusive)")) } else { Ok(range) }
}

/// What `0-3`, `0..=3` and `0:3` mean, whose ends belong to them.
fn other_range(text: &str) -> Option<String> {
    let (from, to) = ["..=", "-", ":"].into_iter().find_map(|between| text.split_once(between))?;
    let (from, to): (u64, u64) = (from.trim().parse().ok()?, to.trim().parse().ok()?);
    Some(format!("{from}..{}", to.checked_add(1)?))
}

/// The seeds that `NETSPLIT_SEED` and `NETSPLIT_SEEDS` ask for, else `usual`.
pub fn asked(usual: Range<u64>, seed: Option<String>, count: Option<String>) -> Result<Range<u64>, String> {
    let range = seed.map_or(Ok(usual), |text| parse(&text).map_err(|error| format!("NETSPLIT_SEED: {error}")))?;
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
    fn another_way_to_write_a_range_is_answered_with_ours() {
        for range in ["0-3", "0..=3", "0:3", "0 - 3"] {
            assert!(parse(range).is_err_and(|error| error.contains("write `0..4`")), "{range}");
        }
        assert!(parse("-1").is_err_and(|error| !error.contains("write")));
        assert_eq!(parse("0..4"), Ok(0..4));
    }

    #[test]
    fn the_environment_says_from_which_seed_and_how_many() {
        let asked =
            |seed: Option<&str>, count: Option<&str>| asked(0..10, seed.map(str::to_owned), count.map(str::to_owned));
        assert_eq!(asked(None, None), Ok(0..10));
        assert_eq!(asked(Some("7"), None), Ok(7..8));
        assert_eq!(asked(Some("3..9"), None), Ok(3..9));
        assert_eq!(asked(None, Some("50")), Ok(0..50));
        assert_eq!(asked(Some("7"), Some("2")), Ok(7..9));
        assert!(asked(Some("x"), None).is_err() && asked(None, Some("0")).is_err());
    }
}
