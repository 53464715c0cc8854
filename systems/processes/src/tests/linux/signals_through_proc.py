# Supervisors older than pidfd_open signal a process through its directory in /proc.
import os, signal

signal.signal(signal.SIGUSR1, lambda *_: print("handled"))
signal.pidfd_send_signal(os.open(f"/proc/{os.getpid()}", os.O_DIRECTORY), signal.SIGUSR1)
