// A busy loop that polls a clock must finish, and the CPU time must reflect the work. Redis's expiry cycle and key
// derivation benchmarks rely on this behavior.
#include <stdio.h>
#include <sys/resource.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>

static double seconds(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

int main(void) {
    clockid_t process_clock;
    clock_getcpuclockid(0, &process_clock);
    clockid_t clocks[] = {CLOCK_REALTIME, CLOCK_BOOTTIME, CLOCK_THREAD_CPUTIME_ID, process_clock};
    for (int i = 0; i < 4; i++) {
        volatile long work = 0;
        for (double end = seconds(clocks[i]) + 0.02; seconds(clocks[i]) < end;) work++;
        printf("clock %d let 20 ms pass\n", i);
    }
    double before = seconds(CLOCK_PROCESS_CPUTIME_ID);
    sleep(1);
    printf("sleep takes processor time: %d\n", seconds(CLOCK_PROCESS_CPUTIME_ID) - before > 0.5);
    struct rusage usage;
    struct tms ticks;
    getrusage(RUSAGE_SELF, &usage);
    times(&ticks);
    printf("getrusage: %d, times: %d, clock: %d\n", usage.ru_utime.tv_usec + usage.ru_stime.tv_usec > 30000,
           ticks.tms_utime + ticks.tms_stime >= 3, clock() > 30000);
}
