// A signal interrupts only one thread. In Go and the JVM, other threads keep waiting while one thread handles SIGCHLD.
// Supervisors check which process sent a signal, and wait for several signals with sigwaitinfo.
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

static int handled, from_child, in_main_thread;
static pthread_t main_thread;

static void on_signal(int signal, siginfo_t *info, void *context) {
    handled++;
    from_child = info->si_pid;
    in_main_thread = pthread_equal(pthread_self(), main_thread);
}

static void *sleep_briefly(void *unused) {
    struct timespec time = {0, 300000000};
    return nanosleep(&time, 0) ? "interrupted" : "slept";
}

int main(void) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigaction(SIGUSR1, &action, 0);
    main_thread = pthread_self();
    pthread_t others[3];
    for (int i = 0; i < 3; i++) pthread_create(&others[i], 0, sleep_briefly, 0);
    int ends[2];
    char byte;
    pipe(ends);
    pid_t child = fork();
    if (!child) {
        usleep(100000);
        kill(getppid(), SIGUSR1);
        usleep(400000);
        write(ends[1], "x", 1);
        _exit(7);
    }
    printf("read goes on after the handler: %zd\n", read(ends[0], &byte, 1));
    printf("handled %d, by the first thread: %d, from the child: %d\n", handled, in_main_thread, from_child == child);
    for (int i = 0; i < 3; i++) {
        void *result;
        pthread_join(others[i], &result);
        printf("another thread %s\n", (char *)result);
    }
    waitpid(child, 0, 0);

    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGCHLD);
    sigaddset(&mask, SIGRTMIN + 1);
    sigprocmask(SIG_BLOCK, &mask, 0);
    if (!(child = fork())) _exit(9);
    siginfo_t info;
    int signal = sigwaitinfo(&mask, &info);
    printf("%s of the child: %d, status %d, code %d\n", strsignal(signal), info.si_pid == child, info.si_status, info.si_code);
    waitpid(child, 0, 0);
    sigqueue(getpid(), SIGRTMIN + 1, (union sigval){.sival_int = 42});
    struct signalfd_siginfo fd_info;
    int descriptor = signalfd(-1, &mask, SFD_NONBLOCK);
    printf("signalfd: %zd, ", read(descriptor, &fd_info, sizeof fd_info));
    printf("value %d, from itself: %d, ", fd_info.ssi_int, fd_info.ssi_pid == getpid());
    printf("then %zd", read(descriptor, &fd_info, sizeof fd_info));
    printf(", %s\n", strerror(errno));
}
