# Scheduling calls fail for a process that has exited. Supervisors that pin workers to CPUs use the error to detect a
# dead worker.
import errno, os

if (child := os.fork()) == 0:
    os._exit(0)
os.waitpid(child, 0)
for call in os.sched_getaffinity, os.sched_getscheduler, os.sched_getparam:
    for name, pid in ("own", os.getpid()), ("parent", os.getppid()), ("gone", child), ("negative", -1):
        try:
            call(pid)
            print(call.__name__, name, "found")
        except OSError as error:
            print(call.__name__, name, errno.errorcode[error.errno])
try:
    os.pidfd_open(-1)
except OSError as error:
    print("pidfd_open", errno.errorcode[error.errno])
