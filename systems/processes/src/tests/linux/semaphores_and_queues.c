// Tests System V semaphores and message queues, which Apache, older PostgreSQL versions, Oracle and SAP use. See
// sysvipc(7).
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/ipc.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

struct text { long kind; char bytes[20]; };
static const char *outcome(int result) { return result < 0 ? strerror(errno) : "done"; }

static int change(int set, int number, int delta, int flags) {
    struct sembuf step = {number, delta, flags};
    return semop(set, &step, 1);
}

static void semaphores(void) {
    int set = semget(IPC_PRIVATE, 2, IPC_CREAT | 0600), status;
    unsigned short values[2] = {1, 3};
    printf("%d ", semctl(set, 0, SETALL, values));
    printf("%d %d\n", semctl(set, 0, GETVAL), semctl(set, 1, GETVAL));
    struct sembuf both[] = {{0, -1, 0}, {1, -4, IPC_NOWAIT}};
    printf("%s, ", outcome(semop(set, both, 2)));
    printf("%d\n", semctl(set, 0, GETVAL));
    int ends[2];
    pipe(ends);
    if (!fork()) {
        close(ends[1]);
        change(set, 0, -1, SEM_UNDO);
        change(set, 1, 2, 0);
        read(ends[0], values, 1); // Blocks until the parent closes its end.
        _exit(0);                 // SEM_UNDO releases the first semaphore on exit.
    }
    printf("%s, ", outcome(change(set, 1, -5, 0)));
    printf("taken: %d, ", semctl(set, 0, GETVAL));
    struct timespec timeout = {0, 10000000};
    struct sembuf more = {0, -1, 0};
    printf("%s, ", outcome(semtimedop(set, &more, 1, &timeout)));
    close(ends[1]);
    printf("%s ", outcome(change(set, 0, -1, 0)));
    printf("%d\n", semctl(set, 0, GETPID) == getpid());
    wait(&status);
    if (!fork()) _exit(change(set, 0, -1, 0) < 0 && errno == EIDRM);
    while (!semctl(set, 0, GETNCNT)) usleep(1000);
    printf("removed: %d, ", semctl(set, 0, IPC_RMID));
    wait(&status);
    printf("learns it: %d, %s\n", WEXITSTATUS(status), outcome(change(set, 0, 1, 0)));
}

static void queues(void) {
    int queue = msgget(IPC_PRIVATE, IPC_CREAT | 0600);
    struct text one = {3, "three"}, other = {2, "two"}, received = {0};
    struct msqid_ds info;
    msgsnd(queue, &one, 6, 0);
    msgsnd(queue, &other, 4, 0);
    msgctl(queue, IPC_STAT, &info);
    printf("%ld messages, %ld bytes\n", (long)info.msg_qnum, (long)info.msg_cbytes);
    printf("%s, ", outcome(msgrcv(queue, &received, 2, 0, 0)));
    printf("%zd ", msgrcv(queue, &received, 20, -3, 0));
    printf("%s %ld, ", received.bytes, received.kind);
    printf("%s, ", outcome(msgrcv(queue, &received, 20, 2, IPC_NOWAIT)));
    printf("%zd %.2s\n", msgrcv(queue, &received, 2, 0, MSG_NOERROR), received.bytes);
    if (!fork()) {
        usleep(20000);
        msgsnd(queue, &one, 6, 0);
        _exit(0);
    }
    printf("waited for %zd\n", msgrcv(queue, &received, 20, 3, 0));
    wait(0);
    int sent = 0;
    static struct { long kind; char bytes[4000]; } large_message = {1};
    while (!msgsnd(queue, &large_message, 4000, IPC_NOWAIT)) sent++;
    printf("room for %d, %s\n", sent, strerror(errno));
    int small_queue = msgget(IPC_PRIVATE, IPC_CREAT | 0600);
    msgctl(small_queue, IPC_STAT, &info);
    info.msg_qbytes = 5;
    msgctl(small_queue, IPC_SET, &info);
    for (sent = 0; !msgsnd(small_queue, &one, 0, IPC_NOWAIT);) sent++;
    printf("room for %d empty messages, %d\n", sent, msgctl(small_queue, IPC_RMID, 0));
    printf("%d %s\n", msgctl(queue, IPC_RMID, 0), outcome(msgsnd(queue, &one, 6, 0)));
}

int main(void) {
    setbuf(stdout, 0);
    semaphores();
    queues();
}
