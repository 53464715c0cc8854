# epoll reports when one direction of a loopback connection is shut down. Proxies and RPC servers rely on this event.
# See shutdown(2) and epoll(7).
import select, socket

listener = socket.create_server(('127.0.0.1', 0))
client = socket.create_connection(listener.getsockname())
server = listener.accept()[0]
epoll = select.epoll()
epoll.register(server, select.EPOLLIN | select.EPOLLRDHUP)


def ready_events():
    return [events for _, events in epoll.poll(0)]


print(ready_events())
client.send(b'text')
print(ready_events(), server.recv(9), ready_events())
client.shutdown(socket.SHUT_WR)
print(ready_events(), server.recv(9))
server.send(b'answer')
print(client.recv(9))
