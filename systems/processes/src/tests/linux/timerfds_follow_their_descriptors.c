// Daemons and supervisors duplicate, inherit and close timerfds and signalfds like any other descriptor.
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

static int arm(int fd) { return timerfd_settime(fd, 0, &(struct itimerspec){.it_value = {0, 30000000}}, 0) ? -1 : fd; }
static int timer(void) { return timerfd_create(CLOCK_MONOTONIC, 0); }
static void report(const char *name, int fd, int timeout_ms) { printf("%s: %d\n", name, poll(&(struct pollfd){fd, POLLIN}, 1, timeout_ms) * (fd >= 0)); }

int main(int count, char **arguments) {
    setlinebuf(stdout);
    if (count > 1) return report("after execve", 50, 5000), 0;
    int fd = arm(timer()), copy = dup(fd);
    close(fd), report("the original is closed", copy, 5000);
    fd = timer(), report("armed through a duplicate", arm(dup(fd)) < 0 ? -1 : fd, 5000);
    fd = arm(timer()), syscall(SYS_close_range, fd, fd, 4), report("marked close-on-exec", fd, 5000);
    fd = arm(timer()), dup2(999, fd), report("target of a failed dup2", fd, 5000);
    fd = arm(timer()), syscall(SYS_close_range, fd, fd, 0), copy = eventfd(0, 0);
    report("its number is reused", copy, 100), printf("still a timer: %d\n", arm(copy) >= 0);
    fd = timer();
    if (!fork()) _exit(arm(fd) < 0);
    wait(0), report("armed by a child", fd, 5000);
    int done[2];
    pipe(done);
    if (!fork()) {
        fd = arm(timer());
        if (!fork()) report("its creator has exited", fd, 5000);
        _exit(0);
    }
    close(done[1]), read(done[0], &fd, 1), wait(0);

    sigset_t mask;
    struct signalfd_siginfo info = {0};
    sigemptyset(&mask), sigaddset(&mask, SIGUSR1), sigprocmask(SIG_BLOCK, &mask, 0);
    fd = signalfd(-1, &mask, SFD_NONBLOCK), copy = dup(fd);
    raise(SIGUSR1), read(copy, &info, sizeof info), printf("signal from a duplicate: %d\n", info.ssi_signo);
    close(fd), raise(SIGUSR1), report("signalfd whose original is closed", copy, 5000);

    dup2(1, 1500), syscall(SYS_close_range, 1000, ~0u, 0), printf("a high descriptor is closed: %d\n", fcntl(1500, F_GETFD) < 0);
    dup2(arm(timer()), 50);
    execl(arguments[0], arguments[0], "again", (char *)0);
}
