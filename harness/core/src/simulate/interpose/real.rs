//! The C library's own versions of the functions that this crate replaces.

use std::ffi::{CStr, c_int, c_long, c_void};
use std::sync::atomic::{AtomicPtr, Ordering};
use std::time::Duration;

use libc::{clockid_t, pthread_attr_t, pthread_t, timespec};

/// The function that a new thread runs. `pthread_exit` unwinds through it.
pub(crate) type ThreadMain = unsafe extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// Defines a function that returns the C library's function of the same name.
macro_rules! real_function {
    ($name:ident, $symbol:literal, $signature:ty) => {
        pub(crate) fn $name() -> $signature {
            static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
            // SAFETY: The address is not null, and the C library declares the symbol with this signature.
            unsafe { std::mem::transmute::<*mut c_void, $signature>(look_up($symbol, &ADDRESS)) }
        }
    };
}

real_function!(syscall, c"syscall", unsafe extern "C" fn(c_long, ...) -> c_long);
real_function!(clock_gettime, c"clock_gettime", unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int);
real_function!(
    pthread_create,
    c"pthread_create",
    unsafe extern "C" fn(*mut pthread_t, *const pthread_attr_t, ThreadMain, *mut c_void) -> c_int
);

/// A `OnceLock` cannot be the cache, because waiting for it calls `syscall`.
fn look_up(symbol: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
    let mut address = cache.load(Ordering::Relaxed);
    if address.is_null() {
        // SAFETY: `symbol` is a C string.
        address = unsafe { libc::dlsym(libc::RTLD_NEXT, symbol.as_ptr()) };
        assert!(!address.is_null(), "`deterministic-deps` needs a dynamically linked C library");
        cache.store(address, Ordering::Relaxed);
    }
    address
}

/// Reads the machine's monotonic clock.
pub(crate) fn monotonic_time() -> Duration {
    let mut time = to_timespec(Duration::ZERO);
    // SAFETY: `time` is writable.
    unsafe { clock_gettime()(libc::CLOCK_MONOTONIC, &raw mut time) };
    to_duration(time)
}

pub(crate) fn to_timespec(time: Duration) -> timespec {
    timespec {
        tv_sec: time.as_secs().try_into().unwrap_or(libc::time_t::MAX),
        tv_nsec: time.subsec_nanos().cast_signed().into(),
    }
}

pub(crate) fn to_duration(time: timespec) -> Duration {
    Duration::new(time.tv_sec.try_into().unwrap_or(0), time.tv_nsec.try_into().unwrap_or(0))
}
