# rsync, systemd and container runtimes open a path one component at a time from the root, so that a symlink cannot
# redirect them.
import os

def walk(path, flags=os.O_RDONLY):
    directory = os.open("/", os.O_PATH | os.O_DIRECTORY)
    *parents, last = [part for part in path.split("/") if part]
    for part in parents:
        directory = os.open(part, os.O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=directory)
    return os.open(last, flags, dir_fd=directory)

home = os.getcwd()
with open("file", "w") as file:
    file.write("text")
os.makedirs("/tmp/paths-from-the-root/inner", exist_ok=True)
with open("/tmp/paths-from-the-root/file", "w") as file:
    file.write("temporary")
print(os.read(walk(home + "/file"), 100), os.read(walk("/tmp/paths-from-the-root/file"), 100))
print(os.read(walk(f"/proc/{os.getpid()}/comm"), 6), os.read(walk("/etc/passwd"), 5))
os.chdir("/")
print(open(home[1:] + "/file").read(), open("tmp/paths-from-the-root/file").read(), os.path.exists("etc/passwd"))
os.chdir("tmp/paths-from-the-root/inner")
print(open("../file").read(), os.getcwd())
os.chdir(home)
up_to_root = "../" * home.count("/")
print(open(up_to_root + "tmp/paths-from-the-root/file").read(), open(home + "/" + up_to_root + "etc/passwd").read(5))
print(os.path.samefile(up_to_root + home[1:] + "/file", "file"), os.path.exists(up_to_root + "usr/bin"))
os.chdir(up_to_root)
print(os.getcwd(), os.path.isdir("usr"), os.path.exists(home[1:] + "/file"))
for path in "file", "inner":
    (os.rmdir if path == "inner" else os.remove)("tmp/paths-from-the-root/" + path)
os.rmdir("tmp/paths-from-the-root")
