//! Invocations and completions paired in one pass over a history, for most of the time goes into fetching its events:
//! what the checks need of an event is taken while it is at hand.

use super::index::small;
use super::near_linear::NONE;
use super::number::{LEFT, Numbers};
use super::objects::Objects;
use crate::history::{Events, NEVER, Open, Places, Span, Unpaired};
use crate::limits::Budget;
use crate::models::Specification;
use crate::{Kind, Verdict};

/// Where an operation's two events are, and its step of a register.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pair {
    pub(crate) invoked_at: u32,
    pub(crate) completed_at: u32,
    /// The number of the value that it showed, or [`NONE`]; [`LEFT`] if that was not read directly.
    pub(crate) from: u32,
    /// The number of the value that it left behind, or [`NONE`].
    pub(crate) to: u32,
}

/// Events between two looks at the clock.
const LOOK: usize = 1 << 14;

impl Pair {
    fn invoked(at: u32) -> Pair {
        Pair { invoked_at: at, completed_at: NEVER, from: LEFT, to: NONE }
    }

    pub(crate) fn span(self) -> Span {
        Span { invoked_at: self.invoked_at, completed_at: self.completed_at }
    }
}

/// The clients' operations without those that failed, in the order of their invocations, with their objects and values
/// under numbers.
pub(crate) struct Paired {
    pub(crate) pairs: Vec<Pair>,
    pub(crate) objects: Objects,
    pub(crate) numbers: Numbers,
    /// Whether some failed.
    failed: bool,
}

/// Pairs a history's events; the `Err` is the verdict if they can't be, or not in time. Objects are numbered in the same
/// pass, but many of them by another thread meanwhile: it is a table beside the cache that they wait for.
pub(crate) fn pair<S: Specification>(
    events: &impl Events,
    specification: &S,
    budget: &Budget,
) -> Result<Paired, Verdict> {
    /// Events that are worth a thread.
    const MANY: usize = 1 << 16;
    let mut objects = Objects::default();
    let mut paired = if events.count() < MANY || has_one_object(events, specification) {
        pairs(events, specification, budget, Some(&mut objects))?
    } else {
        std::thread::scope(|scope| {
            let numbering = scope.spawn(|| numbered(events, specification));
            let paired = pairs(events, specification, budget, None);
            objects = numbering.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            paired
        })?
    };
    if paired.failed {
        objects.retain(|at| paired.pairs[at].invoked_at != NEVER);
        paired.pairs.retain(|pair| pair.invoked_at != NEVER);
    }
    Ok(Paired { objects, ..paired })
}

/// Whether it looks so.
fn has_one_object<S: Specification>(events: &impl Events, specification: &S) -> bool {
    const LOOKED_AT: usize = 64;
    let mut keys = invocations(events)
        .take(LOOKED_AT)
        .map(|pair| specification.key(&pair.span().see(events, &mut Places::default())).clone());
    let first = keys.next();
    keys.all(|key| Some(key) == first)
}

fn invocations(events: &impl Events) -> impl Iterator<Item = Pair> {
    let invokes = |at: &usize| events.step(*at).is_some_and(|(_, kind)| kind == Kind::Invoke);
    (0..events.count()).filter(invokes).map(|at| Pair::invoked(small(at)))
}

/// The objects alone.
fn numbered<S: Specification>(events: &impl Events, specification: &S) -> Objects {
    let (mut objects, mut places) = (Objects::default(), Places::default());
    for (before, pair) in invocations(events).enumerate() {
        objects.add(specification.key(&pair.span().see(events, &mut places)), before);
    }
    objects
}

/// The pairs, those of failed operations marked by [`NEVER`], with their objects if these are wanted.
fn pairs<S: Specification>(
    events: &impl Events,
    specification: &S,
    budget: &Budget,
    mut objects: Option<&mut Objects>,
) -> Result<Paired, Verdict> {
    let mut numbers = Numbers::new(&specification.register_initial(), events.count());
    let mut pairs: Vec<Pair> = Vec::with_capacity(events.count() / 2 + 1);
    let (mut open, mut places) = (Open::default(), Places::default());
    let mut failed = false;
    for at in 0..events.count() {
        if at % LOOK == 0
            && let Some(cause) = budget.out_of_time()
        {
            return Err(Verdict::Unknown(cause));
        }
        let Some((process, kind)) = events.step(at) else { continue };
        let index = || events.index(at);
        let slot = open.slot(process);
        let position = small(at);
        if kind == Kind::Invoke {
            if *slot != NEVER {
                let open = events.index(pairs[*slot as usize].invoked_at as usize);
                return Err(Unpaired::TwoAtOnce { index: index(), process, open }.into());
            }
            *slot = small(pairs.len());
            let pair = Pair::invoked(position);
            if let Some(objects) = &mut objects {
                objects.add(specification.key(&pair.span().see(events, &mut places)), pairs.len());
            }
            pairs.push(pair);
            continue;
        }
        if *slot == NEVER {
            return Err(Unpaired::NotInvoked { index: index(), process }.into());
        }
        let pair = &mut pairs[std::mem::replace(slot, NEVER) as usize];
        match kind {
            Kind::Ok => pair.completed_at = position,
            Kind::Fail => {
                pair.invoked_at = NEVER;
                failed = true;
                continue;
            }
            Kind::Info | Kind::Invoke => {}
        }
        if let Some(asked) = specification.register_step_of(&pair.span().see(events, &mut places)) {
            (pair.from, pair.to) = (numbers.optional(asked.from), numbers.optional(asked.to));
        }
    }
    Ok(Paired { pairs, objects: Objects::default(), numbers, failed })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Value;
    use crate::history::drawing::draw;
    use crate::limits::Limits;
    use crate::models::RegisterSpec;

    #[test]
    fn objects_have_the_same_numbers_in_either_pass() {
        let line = |n: u64| {
            let (process, key, kind) = (n % 3, n * n % 5, ["ok", "fail", "ok", "ok"][usize::try_from(n % 4).unwrap()]);
            format!("{process} invoke write k{key}={n}\n{process} {kind} write k{key}={n}\n~ info cut\n")
        };
        let history = draw(&(0..40).map(line).collect::<String>());
        let specification = RegisterSpec::new(Value::Nil);
        let mut same_pass = Objects::default();
        let budget = Budget::start(Limits::default());
        let paired = pairs(&history, &specification, &budget, Some(&mut same_pass)).expect("all are paired");
        assert!(paired.failed && !has_one_object(&history, &specification));
        assert_eq!(numbered(&history, &specification), same_pass);
    }
}
