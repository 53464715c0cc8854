"""Runs seeded random file operations in a directory, and prints each result and the final tree.

Usage: random_operations.py DIRECTORY SEED. With the seed `populate`, it creates the initial tree instead.
"""

import errno
import os
import random
import stat
import sys
from collections.abc import Callable

ROOT = sys.argv[1]
NAMES = ["a", "b", "c", "link", "absolute"]
OPERATIONS_PER_ROUND = 25
ROUNDS = 40


def populate(top: str, directory: str, depth: int) -> None:
    os.mkdir(directory)
    with open(f"{directory}/c", "w") as file:
        file.write(f"original {depth}")
    os.symlink("../b", f"{directory}/link" if depth else f"{directory}/unused")
    os.symlink(f"{top}/a", f"{directory}/absolute")
    for name in ["a", "b"] if depth < 2 else []:
        populate(top, f"{directory}/{name}", depth + 1)


def describe(path: str, follow: bool = False) -> str:
    info = os.stat(path, follow_symlinks=follow)
    size = info.st_size if stat.S_ISREG(info.st_mode) else ""
    return f"{stat.filemode(info.st_mode)} {size}"


def use_file(path: str, flags: int, action: Callable[[int], object]) -> object:
    fd = os.open(path, flags, 0o644)
    try:
        return action(fd)
    finally:
        os.close(fd)


def write(path: str, flags: int) -> object:
    return use_file(path, os.O_WRONLY | flags, lambda fd: os.write(fd, b"new"))


def dump(directory: str) -> None:
    for name in sorted(os.listdir(directory)):
        path = f"{directory}/{name}"
        is_link = os.path.islink(path)
        content = os.readlink(path) if is_link else open(path).read() if os.path.isfile(path) else ""
        print(f"{path} {describe(path)} {content!r}".replace(ROOT, ""))
        if os.path.isdir(path) and not is_link:
            dump(path)


OPERATIONS: dict[str, Callable[[str, str], object]] = {
    "append": lambda path, _: write(path, os.O_APPEND),
    "create": lambda path, _: write(path, os.O_CREAT | os.O_TRUNC),
    "exclusive": lambda path, _: write(path, os.O_CREAT | os.O_EXCL),
    "nofollow": lambda path, _: write(path, os.O_NOFOLLOW),
    "read": lambda path, _: use_file(path, os.O_RDONLY, lambda fd: os.read(fd, 99)),
    "fchmod": lambda path, _: use_file(path, os.O_RDONLY, lambda fd: os.fchmod(fd, 0o710)),
    "openat": lambda path, _: use_file(path, os.O_RDONLY, lambda fd: os.unlink("c", dir_fd=fd)),
    "reopen": lambda path, _: use_file(path, os.O_RDONLY, lambda fd: write(f"/proc/self/fd/{fd}", 0)),
    "truncate": lambda path, _: os.truncate(path, 2),
    "chmod": lambda path, _: os.chmod(path, 0o750),
    "mkdir": lambda path, _: os.mkdir(path),
    "rmdir": lambda path, _: os.rmdir(path),
    "unlink": lambda path, _: os.unlink(path),
    "rename": os.rename,
    "link": lambda path, other: os.link(path, other, follow_symlinks=False),
    "symlink": lambda path, _: os.symlink("a/c", path),
    "readlink": lambda path, _: os.readlink(path),
    "lstat": lambda path, _: describe(path),
    "stat": lambda path, _: describe(path, follow=True),
    "list": lambda path, _: sorted(os.listdir(path)),
    "writable": lambda path, _: os.access(path, os.W_OK),
}

# When both paths of a call are invalid, the engine and Linux may report different errors.
TWO_PATHS = ["rename", "link"]


def random_path(rng: random.Random, top: str) -> str:
    names = rng.choices(NAMES, weights=[4, 4, 3, 1, 1], k=rng.randint(1, 3))
    if len(names) == 3 and rng.random() < 0.2:
        names[1] = ".."
    return rng.choice(["", "./", top + "/"]) + "/".join(names)


def run_round(rng: random.Random, top: str) -> None:
    os.chdir(top)
    for _ in range(OPERATIONS_PER_ROUND):
        name = rng.choice(sorted(OPERATIONS))
        path, other = random_path(rng, top), random_path(rng, top)
        try:
            result = OPERATIONS[name](path, other)
        except OSError as error:
            result = "error" if name in TWO_PATHS else errno.errorcode[error.errno or 0]
        print(f"{name} {path} {other}: {result}".replace(ROOT, ""))
    dump(os.path.dirname(top))


os.umask(0o022)
generator = random.Random(sys.argv[2])
for number in range(ROUNDS):
    # The extra level catches the operations that leave the tree through a moved link.
    tree = f"{ROOT}/{number}/tree"
    if sys.argv[2] == "populate":
        os.mkdir(f"{ROOT}/{number}")
        populate(tree, tree, 0)
    else:
        run_round(generator, tree)
