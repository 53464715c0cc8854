# rsync, tar and cp set the permissions and the owner of a file through an open descriptor.
import os

descriptor = os.open("file", os.O_CREAT | os.O_RDWR, 0o600)
os.fchmod(descriptor, 0o640)
os.fchown(descriptor, -1, -1)
print(oct(os.stat("file").st_mode), oct(os.fstat(descriptor).st_mode))
directory = os.open(".", os.O_RDONLY)
os.chmod("file", 0o604, dir_fd=directory)
os.chown("file", -1, -1, dir_fd=directory, follow_symlinks=False)
os.utime(descriptor, (1, 2))
print(oct(os.stat("file").st_mode), os.fstat(descriptor).st_mtime)
