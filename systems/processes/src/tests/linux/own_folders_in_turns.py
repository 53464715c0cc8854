# Two processes look up paths in /tmp and /dev/shm concurrently, and each must get the result for its own path.
# PostgreSQL's parallel workers do this.
import os, tempfile

with tempfile.NamedTemporaryFile(dir="/tmp") as temporary, tempfile.NamedTemporaryFile(dir="/dev/shm") as shared:
    missing = temporary.name + "-missing"
    child = os.fork()
    names, expected = ([temporary.name, shared.name], True) if child else ([missing, missing], False)
    mismatches = sum(os.path.exists(names[i % 2]) != expected for i in range(2000))
    if not child:
        os._exit(mismatches != 0)
    print("wrong answers:", mismatches, "- and in the child:", os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
