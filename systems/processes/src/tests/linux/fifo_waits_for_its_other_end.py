# Opening a FIFO blocks until the other end is opened. Supervisors (s6, runit) and process substitution in shells rely
# on this behavior.
import os, threading, time

results = {}

def open_fifo(name, flags, delay):
    time.sleep(delay)
    start = time.monotonic()
    descriptor = os.open("fifo", flags)
    waited = time.monotonic() - start > 0.3
    if flags == os.O_WRONLY:
        os.write(descriptor, b"text")
        time.sleep(0.2)
    else:
        results["read"] = os.read(descriptor, 100), os.read(descriptor, 100)
    os.close(descriptor)
    results[name] = waited

os.mkfifo("fifo", 0o600)
for first, second in (os.O_RDONLY, os.O_WRONLY), (os.O_WRONLY, os.O_RDONLY):
    threads = [threading.Thread(target=open_fifo, args=args) for args in (("first", first, 0), ("second", second, 0.5))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(sorted(results.items()))
