//! Collects the events that the values alone do not show: elections, commits, and the decisions that nodes reported.

use netsplit_runtime::annotations::{ProtocolStep, TransactionStep};

use super::{Fact, FactKind, Scene};
use crate::report::facts::transactions;

pub(super) fn collect(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let mut facts = elections(scene);

    if let Some((index, violation)) = scene.disputed_index().zip(scene.violation) {
        let commit = Fact::new(violation.first.at, &violation.first.node, FactKind::Committed(index));
        facts.push(Fact { states: scene.all_states(commit.at), ..commit });
    }

    for decision in &scene.context.storage().decisions {
        if decision.key.as_ref().is_none_or(|key| scene.keys.contains(key) && scene.period.contains(&decision.at)) {
            let fact = Fact::new(decision.at, &decision.node, FactKind::Decided(decision.text.clone()));
            facts.push(Fact { operation: None, ..scene.with_parents(fact, decision.parents) });
        }
    }

    // The change of a key already shows that a participant has applied its part.
    for step in transactions::steps(scene.context) {
        let operation = Some(step.operation);
        if scene.operation(operation).is_some() && step.kind != TransactionStep::Applied {
            facts.push(Fact { operation, ..Fact::new(step.at, step.node, FactKind::Transaction(step.kind)) });
        }
    }

    for (event, parents) in scene.context.protocol_steps() {
        if let ProtocolStep::StoodIn(replica) = &event.step
            && scene.operation(parents.operation).is_some_and(|operation| event.at <= scene.context.end_time(operation))
        {
            let fact = Fact::new(event.at, &event.node, FactKind::StoodIn);
            facts.push(Fact { operation: parents.operation, peers: vec![replica.to_string()], ..fact });
        }
    }

    facts.retain(|fact| fact.at <= *scene.period.end());
    facts
}

/// Returns the changes of leadership during the scene, and the last one before it. A single leader needs no mention.
fn elections(scene: &Scene<'_, '_>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for replica in &scene.replicas {
        for (period, role) in
            replica.roles.iter().filter(|(period, role)| role.is_leader && period.start <= *scene.period.end())
        {
            let shows_state = scene.period.contains(&period.start) && scene.has_one_item();
            let states = if shows_state { scene.states(replica, period.start) } else { Vec::new() };
            facts.push(Fact { states, ..Fact::new(period.start, &replica.name, FactKind::Elected(role.clone())) });
        }
    }
    facts.sort_by_key(|fact| fact.at);

    // The figure shows the first leader.
    let earlier_count = facts.partition_point(|fact| fact.at < *scene.period.start());
    facts.into_iter().skip(earlier_count.saturating_sub(1).max(1)).collect()
}
