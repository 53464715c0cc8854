//! Lists the writes that the reads of one process must include.
//!
//! A requirement never ends, so each read must include a prefix of one list per key. The length of that prefix
//! represents all constraints of the read.

use super::Guarantee;
use super::links::Links;
use super::ranks::Ranks;
use super::scratch::Scratch;

/// A write that the later reads of a process must include. The fields are positions of accesses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Requirement {
    pub(super) write: usize,
    /// The access of this process that created the requirement.
    pub(super) caused_by: usize,
    /// The write whose process had written or seen `write`, or `None` if the requirement is direct.
    pub(super) implied_by: Option<usize>,
}

/// A read that returned the initial value, although it had to include a write.
pub(super) struct InitialRead {
    pub(super) read: usize,
    pub(super) requirement: Requirement,
}

/// The requirements of one process, without the writes below its floor.
pub(super) struct View<'a> {
    links: &'a Links<'a, 'a>,
    ranks: &'a Ranks,
    floor: usize,
    /// For each key, the requirements in the order in which they arose. A write can appear more than once.
    requirements: Scratch<Vec<Requirement>>,
    /// For each write, the length of the prefix that the last read of this write had to include.
    prefix_lens: Scratch<usize>,
    /// For each access, whether its contribution is already required.
    is_scanned: Scratch<bool>,
    /// The number of requirements on all keys.
    pub(super) requirement_count: usize,
}

impl<'a> View<'a> {
    pub(super) fn new(links: &'a Links<'a, 'a>, ranks: &'a Ranks) -> View<'a> {
        View {
            links,
            ranks,
            floor: 0,
            requirements: Scratch::new(links.key_count),
            prefix_lens: Scratch::new(links.len()),
            is_scanned: Scratch::new(links.len()),
            requirement_count: 0,
        }
    }

    /// Replaces the view with that of the process whose accesses are `process`.
    pub(super) fn load(&mut self, process: &[usize], floor: usize) -> Result<(), InitialRead> {
        self.floor = floor;
        self.requirements.clear();
        self.prefix_lens.clear();
        self.is_scanned.clear();
        self.requirement_count = 0;

        for &access in process {
            if self.links.is_read(access) {
                self.apply_read(access)?;
            }
            if !self.links.guarantee.concerns_writers() {
                self.require_contribution(access, access, None);
            }
        }
        Ok(())
    }

    /// Returns whether `write` is at or above the floor.
    pub(super) fn contains(&self, write: usize) -> bool {
        self.ranks.rank(write) >= self.floor
    }

    /// Returns the requirements of the reads that returned `write`. They can include `write` itself.
    pub(super) fn required_before(&self, write: usize) -> &[Requirement] {
        &self.requirements[self.links.keys[write]][..self.prefix_lens[write]]
    }

    fn apply_read(&mut self, read: usize) -> Result<(), InitialRead> {
        let key = self.links.keys[read];
        let Some(source) = self.links.sources[read] else {
            return self.requirements[key]
                .first()
                .map_or(Ok(()), |&requirement| Err(InitialRead { read, requirement }));
        };

        if self.links.guarantee.concerns_writers() {
            self.require_past(read, source);
        }
        self.prefix_lens[source] = self.requirements[key].len();
        Ok(())
    }

    /// Requires the writes that the writer of `source` had performed or read, because `read` returned `source`.
    fn require_past(&mut self, read: usize, source: usize) {
        let follows_reads = self.links.guarantee == Guarantee::WritesFollowReads;
        let mut stack = Vec::new();
        let mut next_write = Some(source);
        while let Some(write) = next_write {
            // Writes follow reads starts at the write itself, because a compare-and-set reads the value it replaces.
            let mut earlier = if follows_reads { Some(write) } else { self.links.previous[write] };
            while let Some(access) = earlier.filter(|&access| self.needs_scan(access)) {
                self.is_scanned[access] = true;
                self.require_contribution(access, read, Some(write));
                if follows_reads {
                    stack.extend(self.links.sources[access]);
                }
                earlier = self.links.previous[access];
            }
            next_write = stack.pop();
        }
    }

    /// Returns whether `access` or its past can still add a requirement.
    fn needs_scan(&self, access: usize) -> bool {
        !self.is_scanned[access] && self.ranks.horizon(access) >= self.floor
    }

    fn require_contribution(&mut self, access: usize, caused_by: usize, implied_by: Option<usize>) {
        if let Some(write) = self.links.contribution(access)
            && self.contains(write)
        {
            self.requirements[self.links.keys[write]].push(Requirement { write, caused_by, implied_by });
            self.requirement_count += 1;
        }
    }
}
