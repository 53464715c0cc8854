# Checks the results of connect, select and SO_ERROR over repeated connection attempts. libuv and Redis replicas retry
# connections this way.
import errno, select, socket


def error_name(number):
    return errno.errorcode.get(number, "done")


def try_connect(client, address, times):
    client.setblocking(False)
    for _ in range(times):
        print(error_name(client.connect_ex(address)), bool(select.select([], [client], [], 5)[1]), end="; ")
    print()


server = socket.socket()
server.bind(("127.0.0.1", 0))
address = server.getsockname()
client = socket.socket()
try_connect(client, address, 5)
client = socket.socket()
try_connect(client, address, 1)
print("SO_ERROR:", *(error_name(client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)) for _ in range(2)))

# An epoll registration stays active across connection attempts.
epoll = select.epoll()
epoll.register(client, select.EPOLLOUT | select.EPOLLET)
print("told to watch:", len(epoll.poll(5)))
server.listen()
try_connect(client, address, 4)
print("events now:", [events & select.EPOLLOUT for _, events in epoll.poll(5)])
print("the other side:", server.accept()[1] == client.getsockname(), client.getpeername() == address)
