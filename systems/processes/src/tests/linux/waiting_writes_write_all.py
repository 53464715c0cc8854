# A blocking write returns only after all data is written, and a write without a reader fails. C and Ruby servers that
# do not retry short writes rely on this behavior.
import errno, os, signal, socket, threading, time

def read_slowly(read, sizes):
    while part := read(30_000):
        sizes.append(len(part))
        time.sleep(0.001)

def start_reader(read):
    sizes = []
    thread = threading.Thread(target=read_slowly, args=(read, sizes))
    thread.start()
    return lambda: (thread.join(), sum(sizes))[1]

read_end, write_end = os.pipe()
total = start_reader(lambda count: os.read(read_end, count))
parts = [bytes(70_001)] * 5
print("pipe:", os.write(write_end, bytes(200_000)), os.writev(write_end, parts))
os.close(write_end)
print("read:", total())
ours, theirs = socket.socketpair()
total = start_reader(theirs.recv)
print("socket:", ours.send(bytes(900_000)), ours.sendmsg(parts * 3), os.writev(ours.fileno(), parts * 3))
with open("file", "wb") as file:
    file.write(bytes(700_000))
with open("file", "rb") as file:
    print("sendfile:", os.sendfile(ours.fileno(), file.fileno(), 0, 1 << 30))
ours.shutdown(socket.SHUT_WR)
print("read:", total())
theirs.close()
try:
    ours.send(b"text")
except OSError as error:
    print("nobody reads:", errno.errorcode[error.errno])
read_end, write_end = os.pipe()
os.close(read_end)
if os.fork() == 0:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.write(write_end, b"text")
print("ended by", signal.Signals(-os.waitstatus_to_exitcode(os.wait()[1])).name)
