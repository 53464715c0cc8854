// Other threads must run while one thread spins without making system calls. The LMAX Disruptor, DPDK, Go and Java use
// such busy-wait queues and spin locks.
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static atomic_int turn, stop;
static atomic_flag lock = ATOMIC_FLAG_INIT;
static long guarded;

static void *respond(void *unused) {
    for (int i = 0; i < 50; i++) {
        while (atomic_load(&turn) != 1);
        if (i % 10 == 0) usleep(1000);
        atomic_store(&turn, 0);
    }
    return 0;
}

static void *increment(void *unused) {
    for (int i = 0; i < 20; i++) {
        while (atomic_flag_test_and_set(&lock)) _mm_pause();
        guarded++;
        if (i % 5 == 0) usleep(100);
        atomic_flag_clear(&lock);
    }
    return 0;
}

static void *set_stop(void *unused) {
    usleep(20000);
    atomic_store(&stop, 1);
    return 0;
}

int main(void) {
    pthread_t threads[3];
    pthread_create(&threads[0], 0, respond, 0);
    for (int i = 0; i < 50; i++) {
        atomic_store(&turn, 1);
        while (atomic_load(&turn)) _mm_pause();
    }
    pthread_join(threads[0], 0);
    puts("50 answers");
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], 0, increment, 0);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], 0);
    printf("%ld under a spin lock\n", guarded);
    pthread_create(&threads[0], 0, set_stop, 0);
    struct timespec start, now;
    clock_gettime(CLOCK_MONOTONIC, &start);
    do clock_gettime(CLOCK_MONOTONIC, &now);
    while (!atomic_load(&stop) && now.tv_sec < start.tv_sec + 5);
    printf("seen before the time is over: %d\n", atomic_load(&stop));
    pthread_join(threads[0], 0);
    atomic_store(&stop, 0);
    pthread_create(&threads[0], 0, set_stop, 0);
    while (!atomic_load(&stop)) __rdtsc();
    puts("seen by a loop that reads the counter");
    pthread_join(threads[0], 0);
}
