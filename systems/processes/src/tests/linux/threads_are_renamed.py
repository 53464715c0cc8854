# Servers name their threads from outside with pthread_setname_np, which writes to /proc.
import threading
from pathlib import Path

done = threading.Event()
worker = threading.Thread(target=done.wait)
worker.start()
for path, name in (f"/proc/self/task/{worker.native_id}/comm", "worker"), ("/proc/self/comm", "main"):
    before = Path(path).read_text()
    Path(path).write_text(name)
    print(before.startswith("python"), repr(Path(path).read_text()))
print(Path("/proc/self/stat").read_text().split()[1])
done.set()
