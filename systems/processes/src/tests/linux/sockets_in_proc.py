# /proc lists each open socket and its owner, and omits closed sockets. ss, netstat and lsof read this data, and scripts
# such as Galera's use those tools to wait until a server listens.
import os, socket

def sockets(kind):
    with open(f"/proc/net/{kind}") as file:
        rows = [line.split() for line in file.readlines()[1:]]
    return {row[9]: (row[1], row[2], row[3]) for row in rows}

def lookup(kind, sock):
    inode = os.readlink(f"/proc/{os.getpid()}/fd/{sock.fileno()}")[len("socket:["):-1]
    local, remote, state = sockets(kind).get(inode, ("none:", "none:", ""))
    port = sock.getsockname()[1]
    return local.split(":")[0], int(local.split(":")[1] or "0", 16) == port, remote.split(":")[0], state

listener = socket.create_server(("127.0.0.1", 0))
print("listens:", lookup("tcp", listener))
client = socket.create_connection(listener.getsockname())
server, _ = listener.accept()
print("connected:", lookup("tcp", client), lookup("tcp", server))
wildcard = socket.create_server(("::", 0), family=socket.AF_INET6)
print("IPv6:", lookup("tcp6", wildcard))
datagrams = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
datagrams.bind(("127.0.0.1", 0))
print("UDP:", lookup("udp", datagrams))
port = "%04X" % listener.getsockname()[1]
listener.close()
print("closed:", any(local.endswith(port) and state == "0A" for local, _, state in sockets("tcp").values()))
print("lo" in open("/proc/self/net/dev").read())
