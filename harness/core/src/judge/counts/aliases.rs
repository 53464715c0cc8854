//! Counts the aliases that a link shortener gave to several users.

use netsplit_checker::Operation;

use super::{Ratio, Tally, group_by_key, is_acknowledged};

/// Explains the count in a comparison to a reader.
pub const DEFINITION: &str = "The aliases for which more than one claim was acknowledged, out of the aliases that \
    several users tried to claim. Three users try to claim each alias, usually within a second.";

/// Counts the contested aliases, and those that were granted more than once. A run in which no claim succeeded
/// counts nothing, because it could not have given an alias twice.
pub fn count_duplicates(operations: &[Operation<'_>]) -> Tally {
    let claims: Vec<Operation<'_>> = operations.iter().filter(|operation| operation.f() == "claim").copied().collect();
    let mut duplicates = Tally::default();
    if !claims.iter().any(is_acknowledged) {
        return duplicates;
    }

    for rival_claims in group_by_key(&claims).iter().filter(|claims| claims.len() > 1) {
        let owner_count = rival_claims.iter().filter(|claim| is_acknowledged(claim)).count();
        duplicates.add(&rival_claims[0].invocation.key, Ratio::from_iter([owner_count > 1]));
    }
    duplicates
}
