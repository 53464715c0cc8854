# splice, copy_file_range and sendfile copy data without a user-space buffer. HAProxy, cp and Go's io.Copy use these
# calls.
import os, threading, time

text = os.urandom(50_000) * 4
source, copy = (os.open(name, os.O_CREAT | os.O_RDWR) for name in ("source", "copy"))
os.write(source, text)
print("copy_file_range:", os.copy_file_range(source, copy, 1 << 20, 7), os.pread(copy, 1 << 20, 0) == text[7:])
print("at the end:", os.copy_file_range(source, copy, 100), os.lseek(copy, 0, os.SEEK_SET))
print("sendfile to a file:", os.sendfile(copy, source, 100, 1 << 30), os.pread(copy, 199_900, 0) == text[100:])
read_end, write_end = os.pipe()

def feed_pipe():
    time.sleep(0.1)
    os.write(write_end, b"from a pipe")
    os.close(write_end)

threading.Thread(target=feed_pipe).start()
os.ftruncate(copy, 0)
print("splice waits:", os.splice(read_end, copy, 1 << 20, offset_dst=3), os.pread(copy, 100, 0))
print("splice at the end:", os.splice(read_end, copy, 1 << 20))
