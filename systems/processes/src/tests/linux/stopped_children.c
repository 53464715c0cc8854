// With SA_NOCLDSTOP, a parent gets SIGCHLD when a child exits but not when the child stops. Shells and PostgreSQL use
// this flag.
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static volatile int codes[8], count;
static void on_child(int signal, siginfo_t *info, void *context) { codes[count++ % 8] = info->si_code; }

static void watch(int flags) {
    struct sigaction action = {.sa_sigaction = on_child, .sa_flags = SA_SIGINFO | SA_RESTART | flags};
    int status, child;
    count = 0;
    sigaction(SIGCHLD, &action, 0);
    if (!(child = fork()))
        for (;;) pause();
    usleep(20000);
    kill(child, SIGSTOP);
    waitpid(child, &status, WUNTRACED);
    printf("stopped: %d, signals: %d", WIFSTOPPED(status), count);
    kill(child, SIGCONT);
    waitpid(child, &status, WCONTINUED);
    usleep(20000);
    printf(", goes on: %d", count);
    kill(child, SIGKILL);
    waitpid(child, &status, 0);
    usleep(20000);
    printf(", ended: %d, the last: %d\n", count, codes[count - 1] == CLD_KILLED);
}

int main(void) {
    watch(0);
    watch(SA_NOCLDSTOP);
}
