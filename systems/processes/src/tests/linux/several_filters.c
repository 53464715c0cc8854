// When a process has several seccomp filters, the strictest action wins. Nested sandboxes rely on this rule, such as
// Flatpak or Chromium in a systemd service.
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void add_filter(int call, unsigned action) {
    struct sock_filter instructions[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, action),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {4, instructions};
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)) perror("filter");
}

static int result_with_filters(unsigned first, unsigned second) {
    int status;
    if (!fork()) {
        add_filter(SYS_getppid, first);
        add_filter(SYS_getppid, second);
        errno = 0;
        syscall(SYS_getppid);
        _exit(errno);
    }
    wait(&status);
    return WIFSIGNALED(status) ? -1 : WEXITSTATUS(status);
}

int main(void) {
    unsigned domain = SECCOMP_RET_ERRNO | EDOM, link = SECCOMP_RET_ERRNO | EXDEV;
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    printf("the newest of equal ones: %d %d\n", result_with_filters(domain, link) == EXDEV, result_with_filters(link, domain) == EDOM);
    printf("the strictest: %d %d\n", result_with_filters(SECCOMP_RET_KILL_PROCESS, domain), result_with_filters(domain, SECCOMP_RET_KILL_PROCESS));
    printf("one of them: %d %d\n", result_with_filters(SECCOMP_RET_ALLOW, domain) == EDOM, result_with_filters(domain, SECCOMP_RET_ALLOW) == EDOM);
}
