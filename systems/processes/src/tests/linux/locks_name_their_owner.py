# F_GETLK reports which process holds a lock, and a blocking lock request waits for its release. Databases such as
# SQLite and Berkeley DB use these locks to refuse a second instance.
import fcntl, os, struct, time

LOCK = "hhqqi4x"

def query_lock(file, start):
    lock = struct.unpack(LOCK, fcntl.fcntl(file, fcntl.F_GETLK, struct.pack(LOCK, fcntl.F_WRLCK, 0, start, 1, 0)))
    return "free" if lock[0] == fcntl.F_UNLCK else (lock[2:4], "the parent's" if lock[4] == os.getppid() else lock[4])

with open("file", "w+") as file:
    fcntl.lockf(file, fcntl.LOCK_EX, 10, 5)
    if os.fork() == 0:
        with open("file", "r+") as child_file:
            print(query_lock(child_file, 7), query_lock(child_file, 15), flush=True)
            start = time.monotonic()
            fcntl.lockf(child_file, fcntl.LOCK_EX, 10, 5)
            print("waited:", time.monotonic() - start > 0.1, flush=True)
        os._exit(0)
    time.sleep(0.5)
    fcntl.lockf(file, fcntl.LOCK_UN)
    os.wait()
