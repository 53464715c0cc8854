// Creates children with fork, which copies the parent's memory, and with vfork, which shares it. No child may be killed
// by a breakpoint trap.
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

int main(void) {
    int failed = 0;
    for (int round = 0; round < 20; round++) {
        pid_t child = round % 2 ? fork() : vfork();
        getppid();
        if (child == 0) _exit(0);
        int status;
        failed |= waitpid(child, &status, 0) != child || status != 0;
    }
    puts(failed ? "wrong" : "right");
}
