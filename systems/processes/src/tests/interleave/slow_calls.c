// Threads make slow system calls that do not stop them, and compute in between. The printed times depend on every single step.
#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <time.h>

static void *allocate(void *unused) {
    munmap(mmap(0, 4 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0), 4 << 20);
    for (volatile int round = 0; round < 100; round++);
    return 0;
}

int main(void) {
    for (int round = 0; round < 6; round++) {
        pthread_t thread;
        struct timespec now;
        pthread_create(&thread, 0, allocate, 0);
        allocate(0);
        pthread_join(thread, 0);
        clock_gettime(CLOCK_MONOTONIC, &now);
        printf("%ld\n", now.tv_nsec);
    }
}
