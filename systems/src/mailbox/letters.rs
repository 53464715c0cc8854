//! What has arrived at a node, in the order of its arrival. It is in memory only.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use super::{Letter, Link};

/// The mailbox; clones are the same.
#[derive(Clone, Debug, Default)]
pub(super) struct Letters(Arc<Mutex<Arrived>>);

#[derive(Debug, Default)]
struct Arrived {
    all: Vec<Letter>,
    /// The latest connection of each sender.
    links: BTreeMap<Arc<str>, Link>,
}

impl Letters {
    /// Takes a message, unless its sender has opened another connection since: what was sent there may be here already.
    pub(super) fn arrive(&self, from: Arc<str>, link: Link, text: String) {
        let mut arrived = self.arrived();
        let latest = arrived.links.entry(from.clone()).or_default();
        if link < *latest {
            return tracing::debug!("drops {text:?} from {from} because it arrived on an outdated connection");
        }
        *latest = link;
        arrived.all.push(Letter { from, text });
    }

    /// All messages.
    pub(super) fn all(&self) -> Vec<Letter> {
        self.arrived().all.clone()
    }

    fn arrived(&self) -> MutexGuard<'_, Arrived> {
        self.0.lock().expect("the mutex is not poisoned")
    }
}

#[cfg(test)]
mod tests {
    use super::{Letters, Link};

    #[test]
    fn what_an_earlier_connection_brings_late_is_thrown_away_and_what_comes_twice_is_not() {
        let letters = Letters::default();
        for (incarnation, number, text) in
            [(1, 1, "a"), (1, 2, "b"), (1, 1, "late"), (1, 2, "b"), (2, 0, "c"), (1, 9, "late")]
        {
            letters.arrive("n1".into(), Link { incarnation, number }, text.to_owned());
        }
        let texts: Vec<String> = letters.all().into_iter().map(|letter| letter.text).collect();
        assert_eq!(texts, ["a", "b", "b", "c"]);
    }
}
