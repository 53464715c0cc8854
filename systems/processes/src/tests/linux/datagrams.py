# Checks UDP message boundaries, senders, connected peers, and the errors when no socket is listening. DNS, gossip and
# metrics protocols rely on this behavior.
import errno, os, socket, time


def outcome(action, *arguments):
    try:
        return action(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def bound_socket(address="127.0.0.1"):
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.bind((address, 0))
    sock.setblocking(False)
    return sock


first, second, third = bound_socket(), bound_socket(), bound_socket("0.0.0.0")
print("nothing yet:", outcome(first.recv, 10), "- nobody to send to:", outcome(first.send, b"x"))
for text in b"first", b"", b"third and long":
    first.sendto(text, second.getsockname())
print("peeked:", second.recv(10, socket.MSG_PEEK))
print("each alone:", second.recv(100), second.recv(100), *second.recvmsg(5)[::2])
first.connect(second.getsockname())
third.sendto(b"from elsewhere", first.getsockname())
third.sendto(b"to all addresses", ("127.0.0.1", third.getsockname()[1]))
print("only from its peer:", outcome(first.recv, 100), "- others as before:", third.recv(100))
os.write(first.fileno(), b"written")
print(os.read(second.fileno(), 100), first.getpeername() == second.getsockname())
first.sendmsg([b"in ", b"parts"])
buffers = bytearray(3), bytearray(9)
print(second.recvmsg_into(buffers)[0], *buffers)
print("too long:", outcome(first.send, bytes(65508)), "- longest:", first.send(bytes(65507)), len(second.recv(1 << 17)))
second.close()
first.send(b"to nobody")
time.sleep(0.1)
print("nobody there:", outcome(first.send, b"again"), outcome(first.recv, 10))
