// A blocking send or recv transfers the whole buffer, or returns a partial count when it times out. C programs that do
// not retry these calls rely on this behavior.
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <unistd.h>

enum { SIZE = 3000000 };
static char text[SIZE], received[SIZE];
static int ends[2];

static void *send_slowly(void *unused) {
    for (int sent = 0; sent < SIZE; sent += SIZE / 10) {
        usleep(20000);
        send(ends[1], text + sent, SIZE / 10, 0);
    }
    return unused;
}

static void *read_slowly(void *unused) {
    for (long total = 0, count; total < SIZE; total += count) {
        usleep(1000);
        if ((count = recv(ends[1], received + total, 100000, 0)) <= 0) break;
    }
    return unused;
}

static void connect_pair(void) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    bind(listener, (void *)&address, size);
    listen(listener, 1);
    getsockname(listener, (void *)&address, &size);
    ends[0] = socket(AF_INET, SOCK_STREAM, 0);
    connect(ends[0], (void *)&address, size);
    ends[1] = accept(listener, 0, 0);
}

static long seconds(void) {
    struct timeval now;
    gettimeofday(&now, 0);
    return now.tv_sec;
}

int main(void) {
    pthread_t other;
    for (int i = 0; i < SIZE; i++) text[i] = i * 7 + i / 1000;
    connect_pair();
    pthread_create(&other, 0, read_slowly, 0);
    struct iovec parts[] = {{text, 1000001}, {text + 1000001, 0}, {text + 1000001, SIZE - 1000001}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 3};
    printf("sent %zd, ", sendmsg(ends[0], &message, 0));
    pthread_join(other, 0);
    printf("%s\n", memcmp(text, received, SIZE) ? "and something else arrived" : "and it arrived");

    memset(received, 0, SIZE);
    pthread_create(&other, 0, send_slowly, 0);
    printf("received %zd, ", recv(ends[0], received, SIZE, MSG_WAITALL));
    pthread_join(other, 0);
    printf("%s\n", memcmp(text, received, SIZE) ? "but not what was sent" : "as it was sent");

    struct timeval timeout = {1, 500000};
    setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    long start = seconds();
    send(ends[1], "some", 4, 0);
    printf("of 10 bytes: %zd, ", recv(ends[0], received, 10, MSG_WAITALL));
    printf("then %s\n", recv(ends[0], received, 10, 0) < 0 && errno == EAGAIN ? "EAGAIN" : "something else");
    long sent = 0, count;
    while ((count = send(ends[0], text, SIZE, 0)) > 0) sent += count;
    printf("nobody reads: %s, ", sent > 0 && errno == EAGAIN ? "a part, then EAGAIN" : "something else");
    printf("%s\n", seconds() - start >= 4 && seconds() - start <= 12 ? "in time" : "too early or late");
}
