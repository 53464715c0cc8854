// Models a new MongoDB primary, which locks mutexes in a loop until another thread has run. Each mutex counts its uses,
// so every iteration changes memory.
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static volatile int stop, position;
static long rounds;

static void *set_stop(void *unused) {
    usleep(1000);
    printf("at %d after %s\n", position, rounds ? "some rounds" : "none");
    stop = 1;
    return 0;
}

int main(void) {
    pthread_t thread;
    pthread_create(&thread, 0, set_stop, 0);
    // This loop tests its counter, so the engine treats it as computation, which takes no simulated time.
    asm volatile("1: incq %0; cmpq $300000000, %0; jne 1b; movq $0, %0" : "+m"(rounds));
    while (!stop) asm volatile("incq %0; .set n, 0; .rept 200; movl $n, %1; .set n, n + 1; .endr" : "+m"(rounds), "=m"(position));
    pthread_join(thread, 0);
}
