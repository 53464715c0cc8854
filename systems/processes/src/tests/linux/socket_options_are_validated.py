# Servers detect kernel features by setting an option, and QUIC libraries then send many datagrams with one call.
import errno, socket, struct

UDP_SEGMENT = 103
tcp, udp = socket.socket(), socket.socket(type=socket.SOCK_DGRAM)
for name, sock, level, option, value in [
    ("unknown level", tcp, 4242, 1, 1),
    ("unknown option", tcp, socket.SOL_SOCKET, 4242, 1),
    ("read-only option", tcp, socket.SOL_SOCKET, socket.SO_TYPE, 1),
    ("TCP option on UDP", udp, socket.IPPROTO_TCP, socket.TCP_NODELAY, 1),
    ("IPv6 option on IPv4", tcp, socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1),
    ("unknown congestion control", tcp, socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"missing"),
    ("known congestion control", tcp, socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno"),
    ("keepalive of zero", tcp, socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 0),
    ("invalid timeout", tcp, socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("qq", 0, 2_000_000)),
    ("segment size", udp, socket.IPPROTO_UDP, UDP_SEGMENT, 400),
]:
    try:
        sock.setsockopt(level, option, value)
        print(name, sock.getsockopt(level, option, 4))
    except OSError as error:
        print(name, errno.errorcode[error.errno])

receiver = socket.socket(type=socket.SOCK_DGRAM)
receiver.bind(("127.0.0.1", 0))
print(udp.sendto(bytes(1000), receiver.getsockname()), [len(receiver.recv(2000)) for _ in range(3)])
control = [(socket.IPPROTO_IP, socket.IP_TOS, struct.pack("i", 0)), (socket.IPPROTO_UDP, UDP_SEGMENT, struct.pack("H", 700))]
print(udp.sendmsg([bytes(1000)], control, 0, receiver.getsockname()), [len(receiver.recv(2000)) for _ in range(2)])

# QUIC reads the ECN bits, and routing daemons check the hop limit.
receiver.setsockopt(socket.IPPROTO_IP, socket.IP_RECVTOS, 1)
receiver.setsockopt(socket.IPPROTO_IP, 12, 1)  # IP_RECVTTL
udp.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 9)
for room in 0, 16, 18, 20, 24, 40, 100:
    udp.sendmsg([b"x"], [(socket.IPPROTO_IP, socket.IP_TOS, struct.pack("i", 2))], 0, receiver.getsockname())
    print(room, receiver.recvmsg(10, room)[:3])
