# Backup tools find renamed and linked files by their ctime.
import os, time

open("a", "w").close()
for call, old, new in (os.rename, "a", "b"), (os.link, "b", "c"):
    before = os.stat(old)
    time.sleep(0.05)
    call(old, new)
    after = os.stat(new)
    print(call.__name__, after.st_ctime_ns > before.st_ctime_ns, after.st_mtime_ns == before.st_mtime_ns)
