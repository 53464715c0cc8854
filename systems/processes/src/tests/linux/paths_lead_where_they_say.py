# A resolved path must refer to the original file. Node.js and Java resolve the paths of their own files, and other
# tools look up the path of a descriptor.
import os, tempfile

with open("file", "w") as file:
    link = f"/proc/self/fd/{file.fileno()}"
    print(os.path.basename(os.readlink(link)), os.path.samefile(os.readlink(link), "file"))
    os.rename("file", "renamed")
    print(os.path.basename(os.readlink(link)), os.fstat(file.fileno()).st_nlink)
    os.remove("renamed")
    print(os.readlink(link).endswith("/renamed (deleted)"), os.fstat(file.fileno()).st_nlink)
os.makedirs("folder/inner")
os.symlink("folder/inner", "link")
real = os.path.realpath("link")
print(real.endswith("/folder/inner"), os.path.samefile(real, "link"), os.stat("folder").st_nlink)
open(os.path.join(real, "new"), "w").close()
print(os.listdir("link"), os.readlink("/proc/self") == str(os.getpid()))
os.chdir("folder")
print(os.path.samefile(os.path.abspath("../link"), "inner"), os.getcwd() == os.path.realpath("."))
os.chdir("..")
with tempfile.NamedTemporaryFile() as file:
    file.write(b"text")
    file.flush()
    for path in file.name, os.path.join(os.getcwd(), "folder"):
        os.symlink(path, "absolute")
        print(os.readlink("absolute") == path, os.path.samefile("absolute", path))
        os.remove("absolute")
    print(os.readlink(f"/proc/self/fd/{file.fileno()}") == file.name)
for number in range(300):
    open(f"folder/{number}", "w").close()
for entry in os.scandir("folder"):  # Remove files during the scan, as a recursive delete does.
    print(end="" if entry.inode() == os.stat(entry.path).st_ino else "another file")
    if entry.is_file():
        os.remove(entry.path)
print(os.listdir("folder"))
