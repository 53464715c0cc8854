// A thread runs one loop without system calls while another thread waits for a timer. The argument selects the loop.
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static volatile int stop;
static volatile long rounds;

static void *set_stop(void *unused) {
    usleep(1000);
    stop = 1;
    return 0;
}

int main(int count, char **arguments) {
    pthread_t thread;
    pthread_create(&thread, 0, set_stop, 0);
    long local = 0;
    double sum = 0;
    if (!strcmp(arguments[1], "register counter")) while (!stop) asm volatile("incq %0" : "+r"(local));
    if (!strcmp(arguments[1], "memory counter")) while (!stop) rounds++;
    if (!strcmp(arguments[1], "branching counter")) while (!stop) if (++local % 1000 == 0) rounds++;
    if (!strcmp(arguments[1], "bounded spin")) while (!stop && ++rounds < 50000000);
    if (!strcmp(arguments[1], "tested counter")) while (!stop && ++rounds != -1);
    if (!strcmp(arguments[1], "floating point")) while (!stop && sum < 5e7) sum += 1;
    if (!strcmp(arguments[1], "slow bits")) while (!stop && !(local >> 35)) asm volatile("addq $256, %0" : "+r"(local));
    // Iterations that the engine executes speculatively must have no visible effect.
    printf("stop: %d\n", stop);
    if (!strcmp(arguments[1], "branching counter") && rounds != local / 1000) puts("the counters disagree");
    pthread_join(thread, 0);
}
