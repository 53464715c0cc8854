# A signal to a process group reaches its members, but not a daemon that has its own session. Shells, supervisors and
# pg_ctl use process groups to stop their children.
import os, signal, time

def spawn(work):
    pid = os.fork()
    if pid == 0:
        work()
        time.sleep(30)
        os._exit(0)
    return pid

os.setpgid(0, 0)  # Start a new group so that the signals below reach no other process.
same_group = spawn(lambda: None)
own_group = spawn(lambda: os.setpgid(0, 0))
session = spawn(os.setsid)
time.sleep(0.2)
print("groups:", os.getpgid(same_group) == os.getpgrp(), os.getpgid(own_group) == own_group, os.getpgid(session) == session)
print("sessions:", os.getsid(same_group) == os.getsid(0), os.getsid(own_group) == os.getsid(0), os.getsid(session) == session)
for call in (lambda: os.setpgid(session, 0), lambda: os.killpg(10 ** 6, 0), lambda: os.kill(10 ** 6, 0), lambda: os.waitpid(10 ** 6, 0)):
    try:
        print(call())
    except OSError as error:
        print(error.strerror)
signal.signal(signal.SIGTERM, signal.SIG_IGN)
signal.signal(signal.SIGUSR1, signal.SIG_IGN)
os.killpg(own_group, signal.SIGKILL)
print("of the group", -own_group == -os.waitpid(-own_group, 0)[0])
os.killpg(0, signal.SIGUSR1)
print("the same group ended by", os.WTERMSIG(os.waitpid(0, 0)[1]) == signal.SIGUSR1)
print("the session goes on:", os.waitpid(-1, os.WNOHANG))
os.kill(session, signal.SIGTERM)
result = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
print(result.si_pid == session, result.si_status, result.si_code == os.CLD_KILLED, os.waitpid(session, 0)[1])
