//! Finds the aliases that a link shortener gave to several users at once.

use crate::data::{Data, Write};
use crate::{Operation, Value};

/// The aliases that were given twice.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct DoubleClaims<'h> {
    /// For each such alias, the acknowledged claims that no delete can have separated.
    pub aliases: Vec<Vec<Operation<'h>>>,
    /// The number of aliases that several users tried to claim. It is zero if no claim in the history succeeded.
    pub contested: u64,
}

/// Compares each acknowledged claim with the next one for the same alias.
pub fn find<'h>(data: &Data<'h>) -> DoubleClaims<'h> {
    let mut result = DoubleClaims::default();
    if data.acknowledged_writes().all(|write| write.f() != "claim") {
        return result;
    }

    for object in data.objects.values().filter(|object| object.claim_count > 1) {
        let claims: Vec<_> = object.acknowledged_writes().filter(|write| write.operation.f() == "claim").collect();
        let are_rivals = |first: &&Write<'_>, second: &&Write<'_>| {
            let end = first.known_at.max(second.known_at);
            object.writes_of(&Value::Nil).all(|delete| delete.known_at < first.began_at || end < delete.began_at)
        };

        let groups = claims.chunk_by(are_rivals).filter(|group| group.len() > 1);
        let rivals: Vec<_> = groups.flatten().map(|claim| claim.operation).collect();
        result.contested += 1;
        if !rivals.is_empty() {
            result.aliases.push(rivals);
        }
    }
    result
}
