# Checks reads and writes after the peer has closed or reset the connection. Connection pools in clients and proxies
# rely on these results.
import errno, select, socket, struct, time

listener = socket.create_server(("127.0.0.1", 0))


def outcome(action, *arguments):
    try:
        return action(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def check(title, *actions):
    client = socket.create_connection(listener.getsockname())
    server = listener.accept()[0]
    server.settimeout(5)
    for action in actions:
        action(client, server)
    time.sleep(0.1)
    poller = select.poll()
    poller.register(server, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    print(title, poller.poll(0)[0][1], end=" ")
    results = [outcome(server.recv, 10), outcome(server.recv, 10)]
    for _ in range(2):
        results.append(outcome(server.send, b"x"))
        time.sleep(0.1)
    print(*results, outcome(server.recv, 10))


def reset_on_close(client, server):
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


check("closed:", lambda client, _: client.close())
check("closed after data:", lambda client, _: client.send(b"last"), lambda client, _: client.close())
check("half closed:", lambda client, _: client.shutdown(socket.SHUT_WR))
check("broken off:", reset_on_close, lambda client, _: client.close())
check("closed with unread data:", lambda _, server: server.send(b"unread"), lambda client, _: client.close())

# Data sent over loopback is available immediately, even to a nonblocking reader.
client = socket.create_connection(listener.getsockname())
listener.setblocking(False)
server = listener.accept()[0]
server.setblocking(False)
print("before:", outcome(server.recv, 10))
client.send(b"hello")
print("after:", outcome(server.recv, 10, socket.MSG_PEEK), outcome(server.recv, 10))
server.send(b"who?")
client.settimeout(5)
print("from nobody in particular:", client.recvfrom(10))
