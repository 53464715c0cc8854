# ps, pidof, psutil and startup scripts look for processes in /proc. Go, Node.js and the JVM size their thread pools by
# the number of CPUs.
import os, signal, subprocess, threading, time

def stat_fields(pid):
    with open(f"/proc/{pid}/stat") as stat:
        before, after = stat.read().rsplit(")", 1)
    return [before.split("(", 1)[1], *after.split()]

child = subprocess.Popen(["sleep", "60"], start_new_session=True)
time.sleep(0.3)
name, state, parent, group, session, *_ = stat_fields(child.pid)
print(name, state, int(parent) == os.getpid(), int(group) == child.pid, int(session) == child.pid)
print("listed:", {str(os.getpid()), str(child.pid), "self", "meminfo"} <= set(os.listdir("/proc")))
print("started after its parent:", int(stat_fields(child.pid)[20]) >= int(stat_fields("self")[20]))
with open(f"/proc/{child.pid}/cmdline", "rb") as line:
    print(line.read())
child.send_signal(signal.SIGSTOP)
os.waitpid(child.pid, os.WUNTRACED)
print("stopped:", stat_fields(child.pid)[1])
child.kill()
child.wait()
print("ended:", os.path.exists(f"/proc/{child.pid}"), str(child.pid) in os.listdir("/proc"))
threading.Thread(target=time.sleep, args=(1,)).start()
with open("/proc/self/status") as status:
    own_status = dict(line.rstrip().split(":\t", 1) for line in status)
print("threads:", own_status["Threads"], stat_fields("self")[18], len(os.listdir("/proc/self/task")), own_status["Pid"] == str(os.getpid()))
print("machine:", open("/proc/sys/kernel/hostname").read().strip() == os.uname().nodename)
print("kernel:", open("/proc/sys/kernel/osrelease").read().strip() == os.uname().release)
processors = {os.cpu_count(), os.sysconf("SC_NPROCESSORS_CONF"), open("/proc/cpuinfo").read().count("processor\t")}
print("processors:", len(processors))
