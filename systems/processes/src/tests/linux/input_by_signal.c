// A signal notifies the owner of a descriptor when input arrives. nginx's master process and older event loops rely on
// this signal.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

static volatile int signal_count;
static void on_input(int signal) { signal_count++; }

int main(void) {
    int ends[2], on = 1;
    signal(SIGIO, on_input);
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    int async = ioctl(ends[0], FIOASYNC, &on), owned = fcntl(ends[0], F_SETOWN, getpid());
    printf("set: %d %d, owner: %d\n", async, owned, fcntl(ends[0], F_GETOWN) == getpid());
    if (!fork()) {
        usleep(100000);
        write(ends[1], "x", 1);
        _exit(0);
    }
    pause();
    printf("input came by a signal: %d\n", signal_count > 0);
}
