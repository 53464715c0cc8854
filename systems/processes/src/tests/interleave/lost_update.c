// Two threads increment a counter. The racy version reads and writes the counter in two steps without a lock.
#include <pthread.h>
#include <stdio.h>
#include <string.h>

static volatile long total;
static int is_fixed;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void *add(void *unused) {
    for (int i = 0; i < 100; i++) {
        if (is_fixed) pthread_mutex_lock(&lock);
        total = total + 1;
        if (is_fixed) pthread_mutex_unlock(&lock);
    }
    return unused;
}

int main(int argc, char **argv) {
    is_fixed = argc > 1 && !strcmp(argv[1], "mended");
    pthread_t threads[2];
    for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, add, 0);
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
    puts(total == 200 ? "right" : "wrong");
}
