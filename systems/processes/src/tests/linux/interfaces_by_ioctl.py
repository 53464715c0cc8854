# ioctl reports the name, addresses and flags of each interface. Java, MariaDB and ifconfig query interfaces this way.
import array, fcntl, socket, struct

sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

def query(request, name=b"lo", argument=b""):
    return fcntl.ioctl(sock, request, struct.pack("16s24s", name, argument))[16:]

buffer = array.array("B", bytes(4000))
length, _ = struct.unpack("iL", fcntl.ioctl(sock, 0x8912, struct.pack("iL", 4000, buffer.buffer_info()[0])))
names = [bytes(buffer[offset:offset + 16]).strip(b"\0") for offset in range(0, length, 40)]
print(b"lo" in names, length % 40)
print(*(socket.inet_ntoa(query(request)[4:8]) for request in (0x8915, 0x891B)))
print(hex(struct.unpack("H", query(0x8913)[:2])[0]), *struct.unpack("i4xi", query(0x8921)[:4] + bytes(4) + query(0x8933)[:4]))
print(struct.unpack("H6s", query(0x8927)[:8]), fcntl.ioctl(sock, 0x8910, struct.pack("16si20x", b"", 1))[:3])
try:
    query(0x8915, b"none")
except OSError as error:
    print(error.strerror)
print(socket.if_nametoindex("lo"), socket.if_indextoname(1))
