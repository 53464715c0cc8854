"""A register store that prints facts about its machine."""
import os, resource, signal, socketserver, sys, time

from registers import registers


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        while line := self.rfile.readline():
            method, key, _ = line.split()
            headers = dict(header.lower().split(b":", 1) for header in iter(self.rfile.readline, b"\r\n"))
            body = self.rfile.read(int(headers.get(b"content-length", 0)))
            if method == b"PUT":
                registers[key] = body
            value = registers.get(key, b"")
            print(time.time_ns(), line, os.urandom(4).hex(), flush=True)
            status = 200 if key in registers else 404
            self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(value), value))


def main():
    print(sys.executable, sys.path, os.getcwd(), os.stat(__file__), os.stat("/usr").st_uid)
    print([resource.getrlimit(number) for number in range(16)], os.nice(1), signal.getsignal(signal.SIGHUP))
    resource.setrlimit(resource.RLIMIT_NOFILE, (3000, 4000))
    print(resource.getrlimit(resource.RLIMIT_NOFILE), os.popen("ulimit -n").read(), flush=True)
    socketserver.ThreadingTCPServer(("", 80), Handler).serve_forever()
