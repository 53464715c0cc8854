// Linux subtracts the elapsed time from the timeout of select. C programs such as curl and older daemons rely on this
// behavior when they use one timeout for a whole loop.
#include <stdio.h>
#include <sys/select.h>
#include <sys/time.h>
#include <unistd.h>

int main(void) {
    int ends[2];
    pipe(ends);
    struct timeval remaining = {0, 100000};
    for (int round = 0; round < 3; round++) {
        fd_set reads;
        FD_ZERO(&reads);
        FD_SET(ends[0], &reads);
        if (round == 1) write(ends[1], "x", 1);
        if (round == 2) read(ends[0], &(char){0}, 1), remaining.tv_sec = 0, remaining.tv_usec = 200000;
        int ready = select(ends[0] + 1, &reads, 0, 0, &remaining);
        printf("ready: %d, left: %s\n", ready, remaining.tv_sec >= 4 ? "most" : remaining.tv_sec || remaining.tv_usec ? "some" : "nothing");
        if (!round) remaining.tv_sec = 5;
    }
}
