# Changing a file sets its timestamps to the current time. Caches and build tools (nginx, make, rsync) rely on these
# timestamps.
import os, time

def age(when):
    return "now" if -0.1 < time.time() - when < 0.9 else "before"

def check(label, change, path="file"):
    time.sleep(1)
    change()
    info = os.stat(path)
    print(label, age(info.st_mtime), age(info.st_ctime), flush=True)

check("made", lambda: open("file", "w").close())
check("written", lambda: os.write(os.open("file", os.O_WRONLY), b"text"))
check("cut", lambda: os.truncate("file", 2))
check("other permissions", lambda: os.chmod("file", 0o600))
check("emptied", lambda: open("file", "w").close())
os.mkdir("folder")
check("a name in a folder", lambda: os.rename("file", "folder/file"), "folder")
os.utime("folder/file", (1e9, 2e9 / 3))
info = os.stat("folder/file")
print("set", info.st_atime, info.st_mtime)
os.utime("folder/file")
print("touched", age(os.stat("folder/file").st_mtime))
