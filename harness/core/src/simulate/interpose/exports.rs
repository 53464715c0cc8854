//! The replacements of the C functions. Each has the safety requirements of the function that it replaces.

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_sign_loss,
    reason = "`syscall` passes every value as a `long`"
)]

use std::ffi::{c_int, c_long, c_uint, c_void};

use libc::{clockid_t, pthread_attr_t, pthread_t, timespec};

use super::real::{self, ThreadMain, to_duration, to_timespec};
use super::simulation::Thread;
use super::workers::{Futex, Worker};

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
    let simulated_time = Thread::with_current(|thread| match clock {
        libc::CLOCK_MONOTONIC if thread.is_simulated() => Some(thread.clocks().monotonic),
        libc::CLOCK_REALTIME if thread.is_simulated() => Some(thread.clocks().wall),
        _ => None,
    });

    // SAFETY: The caller passes a writable `time`.
    unsafe {
        let Some(simulated_time) = simulated_time else { return real::clock_gettime()(clock, time) };
        time.write(to_timespec(simulated_time));
    }
    0
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize {
    let filled_length = Thread::with_current(|thread| {
        // An empty request only tests whether the call exists, and its buffer can be null.
        if length == 0 || !thread.is_simulated() {
            return None;
        }

        // SAFETY: The caller passes `length` writable bytes, which are initialized before they become a slice.
        let buffer = unsafe {
            buffer.write_bytes(0, length);
            std::slice::from_raw_parts_mut(buffer, length)
        };
        thread.simulation.fill_random(buffer);
        Some(length as isize)
    });

    // SAFETY: These are the caller's arguments.
    filled_length.unwrap_or_else(|| unsafe { real::syscall()(libc::SYS_getrandom, buffer, length, flags) as isize })
}

/// `rand` 0.8 and all locks reach the kernel through this function. The original is variadic, but Linux passes variadic
/// integers like fixed ones, and the kernel ignores the extra arguments.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    first: c_long,
    second: c_long,
    third: c_long,
    fourth: c_long,
    fifth: c_long,
    sixth: c_long,
) -> c_long {
    // SAFETY: All calls get the caller's arguments, and `errno` belongs to this thread.
    unsafe {
        if number == libc::SYS_getrandom {
            return getrandom(first as *mut u8, second as usize, third as c_uint) as c_long;
        }

        let arguments = [first, second, third, fourth, fifth, sixth];
        if number == libc::SYS_futex
            && let Some((result, errno)) = Thread::with_current(|thread| Some(futex(thread, arguments)))
        {
            *libc::__errno_location() = errno;
            return result;
        }

        real::syscall()(number, first, second, third, fourth, fifth, sixth)
    }
}

/// Makes a futex call for a thread of a simulation. Returns the result and `errno`.
unsafe fn futex(thread: &Thread, arguments: [c_long; 6]) -> (c_long, c_int) {
    let [address, operation, value, mut timeout, second_address, mask] = arguments;
    let command = operation as c_int & !libc::FUTEX_PRIVATE_FLAG;
    let is_wait = command == libc::FUTEX_WAIT || command == libc::FUTEX_WAIT_BITSET;

    let real_deadline;
    if is_wait && timeout != 0 && thread.is_simulated() {
        if thread.worker.is_some() && tokio::task::try_id().is_none() {
            // An idle worker would exit after ten real seconds, so a slow run would differ from a fast one.
            timeout = 0;
        } else if command == libc::FUTEX_WAIT_BITSET {
            // SAFETY: The timeout of this command points to a deadline, which came from the simulated clock.
            let deadline = to_duration(unsafe { *(timeout as *const timespec) });
            let remaining_time = deadline.saturating_sub(thread.clocks().monotonic);
            real_deadline = to_timespec(real::monotonic_time().saturating_add(remaining_time));
            timeout = &raw const real_deadline as c_long;
        }
    }

    // SAFETY: These are the caller's arguments, except for a timeout that is null or outlives the call.
    let call = || unsafe {
        let result = real::syscall()(libc::SYS_futex, address, operation, value, timeout, second_address, mask);
        (result, *libc::__errno_location())
    };

    let workers = &thread.simulation.workers;
    match &thread.worker {
        // SAFETY: The caller keeps the futex valid during its call.
        Some(worker) if is_wait => unsafe {
            workers.sleep(worker, Futex { address: address as usize, value: value as u32 }, call)
        },
        Some(_) => call(),
        None => {
            let result = call();
            workers.give_turn(|| thread.clocks());
            if workers.has_unfinished_job() {
                thread.simulation.watchdog.start();
            }
            result
        }
    }
}

/// The start of a thread that may belong to a blocking pool.
struct WorkerStart {
    thread: Thread,
    main: ThreadMain,
    argument: *mut c_void,
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    id: *mut pthread_t,
    attributes: *const pthread_attr_t,
    main: ThreadMain,
    argument: *mut c_void,
) -> c_int {
    let error_code = Thread::with_current(|parent| {
        let worker = Worker::for_current_runtime().filter(|_| parent.worker.is_none())?;
        let thread = Thread { simulation: parent.simulation.clone(), worker: Some(worker.clone()) };
        let start = Box::into_raw(Box::new(WorkerStart { thread, main, argument }));

        // SAFETY: `run_worker` gets the argument that it expects.
        let error_code = unsafe { real::pthread_create()(id, attributes, run_worker, start.cast()) };
        if error_code == 0 {
            parent.simulation.workers.add(&worker);
        } else {
            // SAFETY: No thread has taken the box.
            drop(unsafe { Box::from_raw(start) });
        }
        Some(error_code)
    });

    // SAFETY: These are the caller's arguments.
    error_code.unwrap_or_else(|| unsafe { real::pthread_create()(id, attributes, main, argument) })
}

unsafe extern "C-unwind" fn run_worker(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has given up this box.
    let WorkerStart { thread, main, argument } = *unsafe { Box::from_raw(start.cast::<WorkerStart>()) };

    // SAFETY: The caller of `pthread_create` chose the function and its argument.
    let result = thread.enter(|| unsafe { main(argument) });
    if let Some(worker) = &thread.worker {
        worker.leave();
    }
    result
}
