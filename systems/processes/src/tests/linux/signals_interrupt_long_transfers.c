// Servers whose signal handlers log: an interrupted transfer returns its count, and the stream stays intact.
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

enum { SIZE = 600000 };
static unsigned char sent[SIZE], received[SIZE + 1];
static int ends[2], notes[2];
static pthread_t writer, reader;

static void note(int signal) {
    char byte;
    int saved = errno;
    write(notes[1], "w", 1), send(notes[1], "s", 1, 0), recv(notes[0], &byte, 1, MSG_WAITALL), read(notes[0], &byte, 1);
    errno = saved;
}

static void *receive(void *is_socket) {
    long total = 0, count;
    do {
        usleep(1000), pthread_kill(writer, SIGUSR1);
        long most = SIZE + 1 - total < 50000 ? SIZE + 1 - total : 50000;
        count = is_socket ? recv(ends[0], received + total, most, MSG_WAITALL) : read(ends[0], received + total, most);
        if (count > 0) total += count;
    } while (count > 0 || count < 0 && errno == EINTR);
    return (void *)total;
}

static void transfer(const char *name, int call, long is_socket) {
    is_socket ? socketpair(AF_UNIX, SOCK_STREAM, 0, ends) : pipe(ends);
    pthread_create(&reader, 0, receive, (void *)is_socket);
    int was_short = 0, differences = 0;
    for (long done = 0; done < SIZE;) {
        long left = SIZE - done;
        struct iovec parts[] = {{sent + done, left / 2}, {sent + done + left / 2, left - left / 2}};
        long count = call == 0 ? write(ends[1], sent + done, left) : call == 1 ? writev(ends[1], parts, 2) : send(ends[1], sent + done, left, 0);
        was_short |= count > 0 && count < left;
        if (count > 0) done += count;
        pthread_kill(reader, SIGUSR2);
    }
    close(ends[1]);
    long total;
    pthread_join(reader, (void **)&total);
    for (long i = 0; i < SIZE; i++) differences += sent[i] != received[i];
    printf("%s: short %d, received %ld, differences %d\n", name, was_short, total, differences);
}

static void ignore(int signal) {}

int main(void) {
    for (long i = 0; i < SIZE; i++) sent[i] = i % 251;
    socketpair(AF_UNIX, SOCK_STREAM, 0, notes);
    writer = pthread_self();
    sigaction(SIGUSR2, &(struct sigaction){.sa_handler = ignore}, 0);
    for (int restarts = 0; restarts < 2; restarts++) {
        sigaction(SIGUSR1, &(struct sigaction){.sa_handler = note, .sa_flags = restarts ? SA_RESTART : 0}, 0);
        transfer("write to a pipe", 0, 0), transfer("writev to a pipe", 1, 0);
        transfer("write to a socket", 0, 1), transfer("send", 2, 1);
    }
}
