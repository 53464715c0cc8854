// vmsplice moves memory into and out of a pipe, and transfers as many bytes as are available. Proxies and copying tools
// use it.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

int main(void) {
    setbuf(stdout, 0);
    int ends[2];
    char received[20] = "", *text = "some text";
    static char large_buffer[200000];
    struct iovec out[] = {{text, 5}, {text + 5, 4}}, in = {received, 19};
    pipe(ends);
    printf("%zd ", vmsplice(ends[1], out, 2, 0));
    printf("%zd %s\n", vmsplice(ends[0], &in, 1, 0), received);
    ssize_t empty_result = vmsplice(ends[0], &in, 1, SPLICE_F_NONBLOCK);
    printf("%zd %s\n", empty_result, strerror(errno));
    if (!fork()) {
        close(ends[1]);
        long total = 0;
        for (ssize_t count; (count = read(ends[0], large_buffer, sizeof large_buffer)) > 0;) total += count;
        printf("read %ld\n", total);
        return 0;
    }
    for (size_t done = 0; done < sizeof large_buffer;) {
        in = (struct iovec){large_buffer + done, sizeof large_buffer - done};
        done += vmsplice(ends[1], &in, 1, 0); // Writes as many bytes as fit in the pipe.
    }
    close(ends[1]);
    wait(0);
    printf("%d\n", vmsplice(1000, &in, 1, 0) < 0 && errno == EBADF);
}
