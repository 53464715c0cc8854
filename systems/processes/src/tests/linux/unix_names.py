# Unix sockets report the paths that they are bound to. Supervisors (s6, supervisord) and PostgreSQL clients display
# these paths.
import os, socket, tempfile

with tempfile.TemporaryDirectory() as directory:
    path = os.path.join(directory, "socket")
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    listener.listen()
    client = socket.socket(socket.AF_UNIX)
    client.bind(path + "-client")
    client.connect(path)
    server, peer = listener.accept()
    print(listener.getsockname() == path, client.getpeername() == path, server.getsockname() == path)
    print(peer == path + "-client", server.getpeername() == peer, client.getsockname() == peer)
    first, second = (socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(2))
    first.bind(path + "-one")
    second.bind("relative")
    first.sendto(b"text", os.path.abspath("relative"))
    second.setblocking(False)
    text, sender = second.recvfrom(10)
    print(text, sender == path + "-one", second.getsockname())
    print(socket.socket(socket.AF_UNIX).getsockname() == "")
