//! Catches panics in node code, with their location and backtrace. A panic is reported as a finding and never aborts a
//! batch of runs.

use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Once;
use std::task::{Poll, Waker};

use crate::recording::{EarlyEnd, EarlyTermination};

thread_local! {
    static IS_CAPTURING: Cell<bool> = const { Cell::new(false) };
    static FIRST_PANIC: RefCell<Option<EarlyTermination>> = const { RefCell::new(None) };
    static PANIC_WAKER: RefCell<Option<Waker>> = const { RefCell::new(None) };
}

/// Returns an error if anything has panicked inside [`catch`] on this thread. A runtime swallows the panics of spawned
/// tasks, so call this function after every simulation step.
pub(crate) fn check_no_panic() -> Result<(), String> {
    if has_panicked() { Err("a task panicked".into()) } else { Ok(()) }
}

fn has_panicked() -> bool {
    FIRST_PANIC.with_borrow(Option::is_some)
}

/// Completes as soon as anything panics inside [`catch`] on this thread.
pub async fn wait_for_panic() {
    poll_fn(|context| {
        PANIC_WAKER.set(Some(context.waker().clone()));
        if has_panicked() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

/// Runs `body`. Returns the first panic that occurred on this thread, or otherwise the result of `body`.
pub fn catch<T>(body: impl FnOnce() -> Result<T, String>) -> Result<T, EarlyTermination> {
    install_hook();
    IS_CAPTURING.set(true);
    let result = catch_unwind(AssertUnwindSafe(body));
    IS_CAPTURING.set(false);

    if let Some(panic) = FIRST_PANIC.take() {
        return Err(panic);
    }
    result.unwrap_or_else(|_| Err("a panic without a message".into())).map_err(cut_off)
}

/// Returns the end of a run that was aborted without a panic.
pub(super) fn cut_off(message: String) -> EarlyTermination {
    EarlyTermination { message, location: "no panic".into(), backtrace: String::new(), end: EarlyEnd::CutOff }
}

/// Installs a process-wide panic hook that stores the first panic of a capturing thread. Panics on other threads go to
/// the previous hook.
fn install_hook() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let previous_hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            if !IS_CAPTURING.get() {
                return previous_hook(info);
            }
            let message = info.payload_as_str().unwrap_or("no message").to_owned();
            let location = info.location().map_or_default(ToString::to_string);
            // The location is stored with the run, so it must be the same on every platform.
            let location = location.replace(std::path::MAIN_SEPARATOR, "/");
            let backtrace = Backtrace::force_capture().to_string();
            FIRST_PANIC.with_borrow_mut(|first_panic| {
                first_panic.get_or_insert(EarlyTermination { message, location, backtrace, end: EarlyEnd::Panic });
            });
            if let Some(waker) = PANIC_WAKER.take() {
                waker.wake();
            }
        }));
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captures_panic_location_and_backtrace() {
        let panicked = catch(|| -> Result<(), String> { panic!("node n3 broke") }).expect_err("it panicked");
        assert_eq!(panicked.message, "node n3 broke");
        assert!(panicked.location.contains("simulate/panics.rs") && !panicked.backtrace.is_empty(), "{panicked}");
    }

    #[test]
    fn a_panic_that_a_task_swallowed_is_still_a_finding() {
        let result = catch(|| {
            let _swallowed = catch_unwind(|| panic!("in a task"));
            Ok(())
        });
        assert_eq!(result.expect_err("it panicked").message, "in a task");
    }

    #[test]
    fn returns_the_result_of_a_body_that_does_not_panic() {
        assert_eq!(catch(|| Ok(7)).expect("nothing broke"), 7);
        assert_eq!(
            catch(|| -> Result<(), String> { Err("n1 ended".into()) }).expect_err("it ended").message,
            "n1 ended"
        );
    }
}
