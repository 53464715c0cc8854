"""Usage: terminal.py DIALOG COMMAND... Runs COMMAND on a terminal, and exits with its exit code.

DIALOG is a JSON list of pairs: the text to wait for, and the keys to type then.
"""

import json
import os
import pty
import select
import sys
import termios

pid, terminal = pty.fork()
if pid == 0:
    os.execve(sys.argv[2], sys.argv[2:], {**os.environ, "TERM": "dumb"})
settings, unread = termios.tcgetattr(terminal), b""


def read():
    if not select.select([terminal], [], [], 120)[0]:
        os.kill(pid, 9)
        sys.exit("the command printed nothing for two minutes")
    try:
        output = os.read(terminal, 4096)
    except OSError:
        return b""
    sys.stdout.buffer.write(output)
    return output


for expected, keys in json.loads(sys.argv[1]):
    while expected.encode() not in unread:
        unread += read() or sys.exit(f"the command ended before it printed {expected!r}")
    unread = unread.partition(expected.encode())[2]
    os.write(terminal, keys.encode())
while read():
    pass
assert termios.tcgetattr(terminal) == settings, "the terminal was not restored"
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
