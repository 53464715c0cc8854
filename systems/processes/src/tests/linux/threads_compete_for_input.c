// Worker pools: several threads wait for the same input, and only one gets it. No thread blocks the others.
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

static int ends[2], polls;

static void *work(void *padding) {
    for (int round = 0; round < 120; round++) {
        uint64_t token;
        // The padding varies the system call at which the thread's time slice ends.
        for (long call = 0; call < (long)padding; call++) getppid();
        if (polls) poll(&(struct pollfd){ends[0], POLLIN}, 1, -1);
        read(ends[0], &token, sizeof token);
        write(ends[1], &token, sizeof token);
    }
    return 0;
}

static void compete(const char *name) {
    pthread_t threads[4];
    write(ends[1], &(uint64_t){1}, 8);
    for (long i = 0; i < 4; i++) pthread_create(&threads[i], 0, work, (void *)i);
    for (int i = 0; i < 4; i++) pthread_join(threads[i], 0);
    puts(name);
}

int main(void) {
    for (polls = 0; polls < 2; polls++) {
        pipe(ends), compete("pipe");
        socketpair(AF_UNIX, SOCK_STREAM, 0, ends), compete("socket");
        ends[0] = ends[1] = eventfd(0, 0), compete("eventfd");
    }
}
