// Tests System V shared memory. PostgreSQL uses a segment to lock its data directory and to detect the segment of a
// killed server. See sysvipc(7).
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/ipc.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *outcome(long result) { return result == -1 ? strerror(errno) : "done"; }

static struct shmid_ds stat_segment(int id) {
    struct shmid_ds info = {0};
    shmctl(id, IPC_STAT, &info);
    return info;
}

int main(void) {
    setbuf(stdout, 0);
    int key = 0x5e000000 + getpid(), status;
    printf("%s, ", outcome(shmget(key, 100, 0600)));
    int id = shmget(key, 100, IPC_CREAT | 0600);
    printf("%s, ", outcome(shmget(key, 100, IPC_CREAT | IPC_EXCL | 0600)));
    printf("larger: %s, same: %d\n", outcome(shmget(key, 5000, 0)), shmget(key, 50, 0) == id);
    int *shared = shmat(id, 0, 0);
    printf("%d users, %zu bytes, mine: %d %d, key: %d, mode %o\n", (int)stat_segment(id).shm_nattch, stat_segment(id).shm_segsz,
           stat_segment(id).shm_cpid == getpid(), stat_segment(id).shm_lpid == getpid(), stat_segment(id).shm_perm.__key == key,
           stat_segment(id).shm_perm.mode);
    int ends[2];
    pipe(ends);
    if (!fork()) {
        *shared = 42;
        int *second_mapping = shmat(shmget(key, 0, 0), 0, SHM_RDONLY);
        printf("%d, %d users\n", *second_mapping, (int)stat_segment(id).shm_nattch);
        printf("%s, %s\n", outcome(shmdt(shared)), outcome(shmdt(shared)));
        _exit(0); // Exits with the second mapping still attached.
    }
    wait(&status);
    printf("%d, %d users\n", *shared, (int)stat_segment(id).shm_nattch);
    printf("removed: %s, ", outcome(shmctl(id, IPC_RMID, 0)));
    printf("by its key: %s, ", outcome(shmget(key, 0, 0)));
    printf("still %d, marked: %d\n", *shared, (stat_segment(id).shm_perm.mode & SHM_DEST) != 0);
    printf("%s, ", outcome(shmdt(shared)));
    printf("%s, %s\n", outcome((long)shmat(id, 0, 0)), outcome(shmctl(id, IPC_STAT, &(struct shmid_ds){0})));
}
