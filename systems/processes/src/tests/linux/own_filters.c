// A process can install a seccomp filter that allows only a few system calls, and those calls must still work. OpenSSH,
// Chromium and systemd services sandbox themselves this way.
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE(call, how) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, how)

static const struct sock_filter instructions[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
    ALLOW(read), ALLOW(write), ALLOW(poll), ALLOW(clock_nanosleep), ALLOW(exit_group), ALLOW(rt_sigreturn),
    REFUSE(getppid, SECCOMP_RET_ERRNO | EDOM),
    REFUSE(brk, SECCOMP_RET_ERRNO | EXDEV),
    REFUSE(gettid, SECCOMP_RET_TRAP),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
};

static int trapped;
static void on_trap(int signal, siginfo_t *info, void *context) { trapped = info->si_syscall; }

static void run_sandboxed(int in, int out) {
    char byte = 0;
    struct sigaction action = {.sa_sigaction = on_trap, .sa_flags = SA_SIGINFO};
    struct sock_fprog filter = {sizeof instructions / sizeof *instructions, (struct sock_filter *)instructions};
    sigaction(SIGSYS, &action, 0);
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    dprintf(out, "filter: %d\n", prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter));
    struct pollfd ready = {in, POLLIN};
    poll(&ready, 1, 5000);
    read(in, &byte, 1);
    nanosleep(&(struct timespec){0, 1000000}, 0);
    syscall(SYS_getppid);
    int first = errno;
    syscall(SYS_brk, 0);
    int second = errno;
    syscall(SYS_gettid);
    dprintf(out, "read %c, refused: %d %d, trapped: %d\n", byte, first == EDOM, second == EXDEV, trapped == SYS_gettid);
    syscall(SYS_getpgid, 0);
    dprintf(out, "this is never printed\n");
}

int main(void) {
    int ends[2], status;
    pipe(ends);
    setbuf(stdout, 0);
    if (!fork()) {
        run_sandboxed(ends[0], 1);
        _exit(0);
    }
    usleep(1000);
    write(ends[1], "x", 1);
    wait(&status);
    printf("killed: %d\n", WIFSIGNALED(status));
}
