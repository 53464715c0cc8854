//! Configures the C library's allocator.

/// Gives every large block its own mapping.
///
/// By default, glibc stops doing so once such a block is freed. The logs of later runs then grow by copying, and their old
/// copies stay in the arena of a thread that has ended.
pub(super) fn map_large_blocks() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    #[expect(unsafe_code, reason = "the standard library cannot configure the allocator")]
    // SAFETY: `mallopt` takes only integers, and locks the allocator while it changes the settings.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, 1 << 20);
        // A fixed threshold also keeps this limit at 128 KiB, at which every run would give its heap back.
        libc::mallopt(libc::M_TRIM_THRESHOLD, 8 << 20);
    }
}

/// Returns the free pages of every thread's arena to the system. A replay and its report run on other threads than the
/// checkers did, and so could not reuse those pages.
pub(super) fn release_free_pages() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    #[expect(unsafe_code, reason = "the standard library cannot trim the heap")]
    // SAFETY: `malloc_trim` takes only an integer, and locks each arena while it trims it.
    unsafe {
        libc::malloc_trim(0);
    }
}
