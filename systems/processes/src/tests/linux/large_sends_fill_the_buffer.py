# Proxies detect a slow local reader because a send would block after a few calls. No byte is lost on the way.
import socket

listener = socket.create_server(("127.0.0.1", 0))
sender = socket.create_connection(listener.getsockname())
receiver = listener.accept()[0]
sender.setblocking(False)
data, sent = memoryview(bytes(range(251)) * 100_000), 0
try:
    for _ in range(10):
        sent += sender.send(data[sent:])
except BlockingIOError:
    print("the buffer is full")
print("intact:", receiver.recv(sent, socket.MSG_WAITALL) == data[:sent])
for sender_blocks in False, True:
    sender.setblocking(sender_blocks)
    print("TCP ignores a destination:", sender.sendto(b"x", ("127.0.0.1", 9)), receiver.recv(1))
sender = socket.create_connection(listener.getsockname())
sender.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
print("a small buffer makes a write short:", sender.send(bytes(150_000), socket.MSG_DONTWAIT) < 150_000)
