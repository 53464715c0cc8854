# Daemons drop root privileges and then check that no system call can restore them.
import os

if os.getuid() == 0:
    os.setgid(65534), os.setuid(65534)
for call, ids in (os.setreuid, (-1, 0)), (os.setregid, (-1, 0)), (os.setresuid, (-1, -1, 0)), (os.setresgid, (-1, 0, -1)), (os.setreuid, (-1, -1)):
    try:
        call(*ids)
        print(call.__name__, ids, "allowed")
    except PermissionError:
        print(call.__name__, ids, "refused")
