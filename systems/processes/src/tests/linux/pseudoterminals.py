# Supervisors and test runners give a child a terminal.
import os, termios, tty

master, slave = os.openpty()
print(os.isatty(slave), os.isatty(os.open("/dev/null", os.O_RDONLY)))
os.write(slave, b"line\n")
print(os.read(master, 4))
tty.setraw(slave)
print("echo:", bool(termios.tcgetattr(slave)[3] & termios.ECHO))
os.write(master, b"k")
print(os.read(slave, 1))
