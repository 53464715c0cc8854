// One thread waits for work from another thread. The racy version checks for work before it takes the lock, so it can
// miss the signal.
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t work_ready = PTHREAD_COND_INITIALIZER;
static volatile int work;

static void *produce(void *unused) {
    pthread_mutex_lock(&lock);
    work = 1;
    pthread_cond_signal(&work_ready);
    pthread_mutex_unlock(&lock);
    return unused;
}

static int wait_for_work(void) {
    struct timespec deadline;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += 60;
    return pthread_cond_timedwait(&work_ready, &lock, &deadline);
}

int main(int argc, char **argv) {
    int is_fixed = argc > 1 && !strcmp(argv[1], "mended"), timed_out = 0;
    pthread_t producer;
    pthread_create(&producer, 0, produce, 0);
    if (is_fixed) {
        pthread_mutex_lock(&lock);
        while (!work) timed_out |= wait_for_work();
        pthread_mutex_unlock(&lock);
    } else if (!work) {
        pthread_mutex_lock(&lock);
        timed_out = wait_for_work();
        pthread_mutex_unlock(&lock);
    }
    pthread_join(producer, 0);
    puts(timed_out ? "wrong" : "right");
}
