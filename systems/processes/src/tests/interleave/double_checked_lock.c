// The first thread to arrive creates a table. The racy version publishes the pointer before it fills the table.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int *volatile table;
static int is_fixed, failed;

static int *get_table(void) {
    if (table) return table;
    pthread_mutex_lock(&lock);
    if (!table) {
        int *new_table = calloc(100, sizeof(int));
        if (!is_fixed) table = new_table;
        for (int i = 0; i < 100; i++) ((volatile int *)new_table)[i] = 1;
        table = new_table;
    }
    pthread_mutex_unlock(&lock);
    return table;
}

static void *use(void *unused) {
    if (get_table()[99] != 1) failed = 1;
    return unused;
}

int main(int argc, char **argv) {
    is_fixed = argc > 1 && !strcmp(argv[1], "mended");
    pthread_t threads[3];
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], 0, use, 0);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], 0);
    puts(failed ? "wrong" : "right");
}
