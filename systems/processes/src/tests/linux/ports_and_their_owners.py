# Checks which sockets can bind and listen on the same port with SO_REUSEADDR and SO_REUSEPORT. These rules affect
# servers that restart, run twice or share a port.
import errno, itertools, socket

REUSE_OPTIONS = {"nothing": None, "address": socket.SO_REUSEADDR, "port": socket.SO_REUSEPORT}


def try_bind(kind, address, port, reuse_option):
    server = socket.socket(socket.AF_INET, kind)
    if reuse_option:
        server.setsockopt(socket.SOL_SOCKET, reuse_option, 1)
    try:
        server.bind((address, port))
        if kind == socket.SOCK_STREAM:
            server.listen()
        return server, "works"
    except OSError as error:
        return server, errno.errorcode[error.errno]


for kind, (name, reuse_option) in itertools.product((socket.SOCK_STREAM, socket.SOCK_DGRAM), REUSE_OPTIONS.items()):
    for first, second in ("127.0.0.1", "127.0.0.1"), ("0.0.0.0", "127.0.0.1"), ("127.0.0.1", "127.0.0.2"):
        first_socket, _ = try_bind(kind, first, 0, reuse_option)
        second_socket, result = try_bind(kind, second, first_socket.getsockname()[1], reuse_option)
        print(kind.name, "reuses", name, first, "beside", second + ":", result)
        first_socket.close()
        second_socket.close()

first_socket, _ = try_bind(socket.SOCK_STREAM, "127.0.0.1", 0, None)
port = first_socket.getsockname()[1]
first_socket.close()
print("after a close:", try_bind(socket.SOCK_STREAM, "127.0.0.1", port, None)[1])
print("elsewhere:", try_bind(socket.SOCK_STREAM, "192.0.2.1", 0, None)[1])
