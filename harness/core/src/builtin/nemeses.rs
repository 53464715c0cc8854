//! The nemeses: one line each, which says where it is drawn if nobody names it.

use netsplit_nemesis::Nemesis;

/// The nemeses, each with where it is drawn if nobody names it.
pub(crate) const DRAWN: &[Drawn] = &[
    family(netsplit_nemesis::NONE),
    shape(netsplit_nemesis::swarm::SWARM),
    family(netsplit_nemesis::partition::PARTITION),
    shape(netsplit_nemesis::partition::HALVES),
    shape(netsplit_nemesis::partition::ISOLATE_ONE),
    shape(netsplit_nemesis::partition::UNIFORM_SIZE),
    shape(netsplit_nemesis::partition::UNIFORM_BLOCK),
    shape(netsplit_nemesis::partition::BRIDGE),
    shape(netsplit_nemesis::partition::MAJORITIES_RING),
    apart(netsplit_nemesis::mid_write::MID_WRITE),
    apart(netsplit_nemesis::mid_message::MID_MESSAGE),
    apart(netsplit_nemesis::mid_message::MID_MESSAGE_CRASH),
    shape(netsplit_nemesis::swizzle::SWIZZLE),
    family(netsplit_nemesis::one_way::ONE_WAY),
    shape(netsplit_nemesis::one_way::ONE_WAY_LINK),
    family(netsplit_nemesis::flapping::FLAPPING),
    family(netsplit_nemesis::crash::CRASH),
    family(netsplit_nemesis::crash::ROLLING_RESTART),
    apart(netsplit_nemesis::crash::FAST_RESTART),
    apart(netsplit_nemesis::crash::STAGGERED_RESTART),
    family(netsplit_nemesis::power::POWER_LOSS),
    apart(netsplit_nemesis::power::BLACKOUT),
    family(netsplit_nemesis::power::AMNESIA),
    family(netsplit_nemesis::pause::PAUSE),
    family(netsplit_nemesis::leader::LEADER),
    apart(netsplit_nemesis::depose::DEPOSE),
    apart(netsplit_nemesis::interleave::INTERLEAVE),
    family(netsplit_nemesis::skew::SKEW),
    family(netsplit_nemesis::slow::SLOW),
    family(netsplit_nemesis::message_faults::BANDWIDTH),
    family(netsplit_nemesis::message_faults::LOSS),
    family(netsplit_nemesis::message_faults::DUPLICATION),
    family(netsplit_nemesis::message_faults::REORDERING),
    apart(netsplit_nemesis::message_faults::LATE),
    family(netsplit_nemesis::message_faults::CORRUPTION),
    family(netsplit_nemesis::disk::DISK_FULL),
    family(netsplit_nemesis::disk::FAILED_SYNC),
    family(netsplit_nemesis::disk::LYING_SYNC),
    family(netsplit_nemesis::disk::SLOW_DISK),
    family(netsplit_nemesis::disk::BIT_FLIP),
    apart(netsplit_nemesis::uneven_disks::UNEVEN_DISKS),
    apart(netsplit_nemesis::uneven_disks::BUSY_DISKS),
    apart(netsplit_nemesis::lull::LULL),
];

/// The nemeses.
pub const NEMESES: &[Nemesis] = &{
    let mut all = [netsplit_nemesis::NONE; DRAWN.len()];
    let mut at = 0;
    while at < all.len() {
        all[at] = DRAWN[at].nemesis;
        at += 1;
    }
    all
};

/// A nemesis, and where it is drawn if nobody names it.
#[derive(Clone, Copy)]
pub(crate) struct Drawn {
    pub(crate) nemesis: Nemesis,
    pub(crate) by_swarms: bool,
    pub(crate) in_comparison: bool,
}

/// A family of faults, or the usual way to draw it: swarms draw it, and the comparison has a row of it for each system.
const fn family(nemesis: Nemesis) -> Drawn {
    Drawn { nemesis, by_swarms: true, in_comparison: true }
}

/// A mix, or one shape of what a family draws too: a row of its own would say the same again.
const fn shape(nemesis: Nemesis) -> Drawn {
    Drawn { nemesis, by_swarms: true, in_comparison: false }
}

/// What [`crate::plan::default_mix`] puts beside the swarms.
const fn apart(nemesis: Nemesis) -> Drawn {
    Drawn { nemesis, by_swarms: false, in_comparison: false }
}
