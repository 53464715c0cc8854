// Makes system calls whose arguments and results are the same on Linux and in a simulation. The test compares the
// calls of the main thread between the two `access` calls with the output of strace.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

static char buffer[200000];

static void files(void) {
    struct stat status;
    umask(022);
    mkdir("data", 0755);
    int fd = open("data/a", O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    write(fd, "quote \" newline \n escape \033[1m null \0001", 37);
    writev(fd, (struct iovec[]){{"ab", 2}, {buffer, 300}}, 2);
    fsync(fd);
    lseek(fd, 6, SEEK_SET);
    read(fd, buffer, 12);
    pread(fd, buffer, 5, 0);
    fstat(fd, &status);
    munmap(mmap(0, 4096, PROT_READ, MAP_PRIVATE, fd, 0), 4096);
    close(dup(fd));
    close(fd);
    rename("data/a", "data/b");
    symlink("/etc/hosts", "data/link");
    readlink("data/link", buffer, 100);
    close(open("/etc/hosts", O_RDONLY));
    close(open("/tmp", O_RDONLY | O_DIRECTORY));
    open("/missing/file", O_RDONLY);
    open((char *)8, O_RDONLY);
    read(99, buffer, 1);
}

static void sockets(void) {
    // A Unix socket in the working directory needs no port on the host.
    struct sockaddr address = {AF_UNIX, "data/socket"};
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
    bind(listener, &address, sizeof address);
    listen(listener, 5);
    connect(client, &address, sizeof address);
    int server = accept4(listener, 0, 0, SOCK_NONBLOCK);
    recv(server, buffer, 10, 0);
    send(client, "ping", 4, MSG_NOSIGNAL);
    poll(&(struct pollfd){server, POLLIN}, 1, 1000);
    recv(server, buffer, 10, 0);
    shutdown(client, SHUT_WR);
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    setsockopt(udp, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    bind(udp, (void *)&(struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, 16);
}

// The engine stops trapping a call site after 50 calls.
static void frequent_calls(void) {
    int ends[2], epoll = epoll_create1(EPOLL_CLOEXEC);
    struct epoll_event event = {EPOLLIN, {.u64 = 7}};
    pipe2(ends, O_NONBLOCK);
    epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event);
    for (int round = 0; round < 120; round++) {
        write(ends[1], &round, 1);
        epoll_wait(epoll, &event, 1, 500);
        read(ends[0], buffer, 8);
        epoll_wait(epoll, &event, 1, round % 2);
    }
}

static void ignore(int signal) {}

static void *drain(void *fd) {
    char bytes[50000];
    while (read(*(int *)fd, bytes, sizeof bytes) > 0) {}
    return 0;
}

int main(void) {
    int ends[2], status;
    pthread_t thread;
    sigset_t set;
    for (int fd = 3; fd < 100; fd++) close(fd);
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    signal(SIGALRM, ignore);
    pipe(ends);
    pthread_create(&thread, 0, drain, ends);
    if (!fork()) {
        usleep(400000);
        execl("/bin/sh", "sh", "-c", "kill -SEGV $$", (char *)0);
    }

    access("begin", F_OK);
    sigprocmask(SIG_BLOCK, &set, 0);
    files();
    sockets();
    frequent_calls();
    // The engine performs this write in several steps.
    write(ends[1], buffer, sizeof buffer);
    usleep(250000);
    alarm(1);
    pause();
    access("end", F_OK);

    close(ends[1]);
    pthread_join(thread, 0);
    wait(&status);
    return 3;
}
