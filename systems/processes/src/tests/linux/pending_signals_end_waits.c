// Event loops that block signals except while waiting: a signal that is already pending ends the wait at once.
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <unistd.h>

static volatile int handled;

static void handle(int signal) { handled++; }
static void report(const char *name, int result) { printf("%s: %d, EINTR %d, handled %d\n", name, result, errno == EINTR, handled); }

int main(void) {
    sigset_t blocked, none;
    struct timespec timeout = {2};
    sigemptyset(&none), sigemptyset(&blocked), sigaddset(&blocked, SIGUSR1);
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = handle}, 0);
    sigprocmask(SIG_BLOCK, &blocked, 0);
    raise(SIGUSR1), report("ppoll", ppoll(0, 0, &timeout, &none));
    kill(getpid(), SIGUSR1), report("pselect", pselect(0, 0, 0, 0, &timeout, &none));
    raise(SIGUSR1), report("epoll_pwait", epoll_pwait(epoll_create1(0), &(struct epoll_event){0}, 1, 2000, &none));
}
