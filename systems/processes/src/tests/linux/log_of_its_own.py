# Raft stores and databases create a file or directory named `log`. It must not exist before they create it, and it must
# contain exactly the data that they write.
import os

def report(label, action):
    try:
        print(label, action())
    except OSError as error:
        print(label, error.strerror)

def read():
    with open("log") as file:
        return file.read()

def write(mode, text):
    with open("log", mode) as file:
        return file.write(text)

print(os.listdir("."), os.path.exists("log"))
report("read:", read)
report("removed:", lambda: os.remove("log"))
report("truncated:", lambda: os.truncate(os.path.abspath("log"), 0))
os.mkdir("log")
open("log/first", "w").close()
print("a folder:", os.listdir("log"), os.path.isdir("log"))
os.rename("log", "old")
print("written:", write("a", "one "), write("a", "two"), read())
os.write(2, b"")
os.rename("log", "log.1")
print("renamed:", os.path.exists("log"), sorted(os.listdir(".")))
report("exclusive:", lambda: write("x", "three"))
with open("new", "w") as file:
    file.write("four")
os.replace("new", "log")
print("replaced:", read(), os.stat("log").st_nlink)
