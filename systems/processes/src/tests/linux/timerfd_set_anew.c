// After a timerfd is rearmed, it is not readable until it expires again. The schedulers of Erlang and MongoDB rely on
// this behavior, because they never read their timers.
#include <poll.h>
#include <stdio.h>
#include <sys/timerfd.h>
#include <unistd.h>

static int timer;

static void set(long ms) {
    struct itimerspec setting = {.it_value = {ms / 1000, ms % 1000 * 1000000}};
    timerfd_settime(timer, 0, &setting, 0);
}

static void show(const char *when, int wait_ms) {
    struct pollfd watched = {timer, POLLIN};
    printf("%s: %d\n", when, poll(&watched, 1, wait_ms));
}

int main(void) {
    for (int flags = 0; flags <= TFD_NONBLOCK; flags += TFD_NONBLOCK) {
        timer = timerfd_create(CLOCK_MONOTONIC, flags);
        set(10);
        show("rings", -1);
        set(60000);
        show("set anew", 0);
        set(10);
        show("rings again", -1);
        set(0);
        show("stopped", 50);
    }
}
