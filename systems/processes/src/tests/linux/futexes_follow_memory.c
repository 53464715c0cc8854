// Pre-forking servers and shared-memory queues: a futex is identified by its memory, whatever its address.
#define _GNU_SOURCE
#include <linux/futex.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int *map(int *at, int access, int flags, int fd) { return mmap(at, 4096, access, flags | (at ? MAP_FIXED : 0), fd, 0); }

// A child waits at one address. Prints whether a wake-up at the other address reaches it.
static void check(const char *name, int *waited, int *woken, int remap) {
    pid_t child = fork();
    if (!child) _exit(syscall(SYS_futex, waited, FUTEX_WAIT, 0, 0, 0, 0));
    if (remap) map(woken, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1);
    long count = 0;
    for (int attempt = 0; attempt < 20 && !count; attempt++) usleep(10000), count = syscall(SYS_futex, woken, FUTEX_WAKE, 1, 0, 0, 0);
    printf("%s: woke %ld, value %d\n", name, count, *woken);
    kill(child, SIGKILL);
    waitpid(child, 0, 0);
}

int main(void) {
    static int global;
    int both = PROT_READ | PROT_WRITE, file = memfd_create("words", 0);
    ftruncate(file, 4096);
    check("private copies", &global, &global, 0);
    int *shared = map(0, both, MAP_SHARED | MAP_ANONYMOUS, -1);
    check("shared anonymous memory", shared, shared, 0);
    check("replaced by other shared memory", shared, shared, 1);
    check("one file at two addresses", map(0, both, MAP_SHARED, file), map(0, both, MAP_SHARED, file), 0);
    check("read-only waiter", map(0, PROT_READ, MAP_SHARED, file), map(0, both, MAP_SHARED, file), 0);
    check("read-only waker", map(0, both, MAP_SHARED, file), map(0, PROT_READ, MAP_SHARED, file), 0);
}
