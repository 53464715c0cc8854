// Waits and timers with an absolute deadline must expire on every clock, neither early nor much too late. C++'s
// wait_until, systemd and cron use such deadlines.
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static struct timespec one_second_from_now(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    time.tv_sec++;
    return time;
}

static const char *timeliness(clockid_t clock, struct timespec deadline) {
    struct timespec now;
    clock_gettime(clock, &now);
    double late = now.tv_sec - deadline.tv_sec + (now.tv_nsec - deadline.tv_nsec) / 1e9;
    return late < 0 ? "too early" : late > 0.9 ? "too late" : "in time";
}

static volatile int signal_count;
static void on_signal(int signal) { signal_count++; }

int main(void) {
    struct timespec deadline = one_second_from_now(CLOCK_REALTIME);
    sem_t semaphore;
    sem_init(&semaphore, 0, 0);
    int failed = sem_timedwait(&semaphore, &deadline);
    printf("sem_timedwait: %d, %s, %s\n", failed, strerror(errno), timeliness(CLOCK_REALTIME, deadline));
    deadline = one_second_from_now(CLOCK_MONOTONIC);
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
    pthread_mutex_lock(&lock);
    failed = pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &deadline);
    printf("pthread_cond_clockwait: %s, %s\n", strerror(failed), timeliness(CLOCK_MONOTONIC, deadline));
    clockid_t clocks[] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
    for (int i = 0; i < 3; i++) {
        deadline = one_second_from_now(clocks[i]);
        failed = clock_nanosleep(clocks[i], TIMER_ABSTIME, &deadline, 0);
        printf("clock_nanosleep: %d, %s\n", failed, timeliness(clocks[i], deadline));
        unsigned long expirations = 0;
        int timer = timerfd_create(clocks[i], 0);
        struct itimerspec at = {{0, 100000000}, one_second_from_now(clocks[i])};
        timerfd_settime(timer, TFD_TIMER_ABSTIME, &at, 0);
        read(timer, &expirations, sizeof expirations);
        printf("timerfd: %s, ", timeliness(clocks[i], at.it_value));
        usleep(350000);
        read(timer, &expirations, sizeof expirations);
        printf("rang again: %d\n", expirations >= 3);
        close(timer);
    }
    signal(SIGPROF, on_signal);
    struct itimerval interval = {{0, 10000}, {0, 10000}};
    setitimer(ITIMER_PROF, &interval, 0);
    while (signal_count < 3) clock();
    puts("ITIMER_PROF rings while the process works");
}
