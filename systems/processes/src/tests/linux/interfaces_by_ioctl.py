# Java, MariaDB and ifconfig ask for interfaces by ioctl: each has its name, its addresses and its flags.
import array, fcntl, socket, struct

asks = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

def about(request, name=b"lo", told=b""):
    return fcntl.ioctl(asks, request, struct.pack("16s24s", name, told))[16:]

place = array.array("B", bytes(4000))
length, _ = struct.unpack("iL", fcntl.ioctl(asks, 0x8912, struct.pack("iL", 4000, place.buffer_info()[0])))
names = [bytes(place[at:at + 16]).strip(b"\0") for at in range(0, length, 40)]
print(b"lo" in names, length % 40)
print(*(socket.inet_ntoa(about(request)[4:8]) for request in (0x8915, 0x891B)))
print(hex(struct.unpack("H", about(0x8913)[:2])[0]), *struct.unpack("i4xi", about(0x8921)[:4] + bytes(4) + about(0x8933)[:4]))
print(struct.unpack("H6s", about(0x8927)[:8]), fcntl.ioctl(asks, 0x8910, struct.pack("16si20x", b"", 1))[:3])
try:
    about(0x8915, b"none")
except OSError as error:
    print(error.strerror)
print(socket.if_nametoindex("lo"), socket.if_indextoname(1))
