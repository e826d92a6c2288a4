"""The setup and the check for `plumbline crash`: large_files.py setup|check.

The check gets the bytes of a large file only when it may see them. Each function here has a file of
its own, and reaches its bytes by another call."""

import ctypes
import mmap
import os
import pathlib
import shutil
import socket
import subprocess
import sys

LIBC = ctypes.CDLL(None)
PAGE = 4096
BYTES = b"".join(b"%07d\n" % n for n in range(40_000))
MIDDLE = 40 * PAGE + 100
PUNCH_HOLE, COLLAPSE_RANGE = 3, 8
IN_MODIFY = 2


def whole(file):
    return os.pread(file, 2 * len(BYTES), 0)


def allocate(file, mode, start, size):
    assert LIBC.fallocate(file, mode, ctypes.c_long(start), ctypes.c_long(size)) == 0


def by_reads(file):
    assert os.pread(file, 70_000, MIDDLE) == BYTES[MIDDLE:MIDDLE + 70_000]
    os.lseek(file, -5, os.SEEK_END)
    assert os.read(file, 100) == BYTES[-5:] and whole(file) == BYTES


def by_write(file):
    os.pwrite(file, b"new", MIDDLE)
    os.pwrite(file, b"end", len(BYTES))
    assert whole(file) == BYTES[:MIDDLE] + b"new" + BYTES[MIDDLE + 3:] + b"end"


def by_truncation(file):
    os.ftruncate(file, MIDDLE)
    os.ftruncate(file, len(BYTES))
    assert whole(file) == BYTES[:MIDDLE].ljust(len(BYTES), b"\0")


def by_hole(file):
    allocate(file, PUNCH_HOLE, MIDDLE, 9000)
    assert whole(file) == BYTES[:MIDDLE] + bytes(9000) + BYTES[MIDDLE + 9000:]


def by_collapse(file):
    allocate(file, COLLAPSE_RANGE, 20 * PAGE, PAGE)
    assert whole(file) == BYTES[:20 * PAGE] + BYTES[21 * PAGE:]


def by_search_for_holes(file):
    assert os.lseek(file, 0, os.SEEK_HOLE) == len(BYTES)


def by_private_mapping(file):
    assert mmap.mmap(file, 0, mmap.MAP_PRIVATE)[:] == BYTES


def by_shared_mapping(file):
    assert mmap.mmap(file, 0)[:] == BYTES


def by_copy(file):
    target = os.open("copy", os.O_RDWR | os.O_CREAT | os.O_TRUNC)
    assert os.copy_file_range(file, target, 9000, MIDDLE) == 9000
    assert whole(target) == BYTES[MIDDLE:MIDDLE + 9000]


def by_splice(file):
    reading, writing = os.pipe()
    assert os.splice(file, writing, 100, MIDDLE) == 100
    assert os.read(reading, 100) == BYTES[MIDDLE:MIDDLE + 100]


def by_socket(file):
    with socket.create_server(("127.0.0.1", 0)) as server:
        with socket.create_connection(server.getsockname()) as client:
            assert os.sendfile(client.fileno(), file, MIDDLE, 100) == 100
            assert server.accept()[0].recv(100) == BYTES[MIDDLE:MIDDLE + 100]


def by_removal(file):
    os.unlink("by_removal")
    assert whole(file) == BYTES


def by_watch(file):
    events = LIBC.inotify_init1(os.O_NONBLOCK)
    os.mkdir("watched")
    os.rename("by_watch", "watched/first")
    assert LIBC.inotify_add_watch(events, b"watched", IN_MODIFY) > 0
    os.rename("second", "watched/second")
    assert whole(file) == whole(os.open("watched/second", os.O_RDONLY)) == BYTES
    assert LIBC.read(events, ctypes.create_string_buffer(PAGE), PAGE) == -1


WAYS = {name: way for name, way in globals().items() if name.startswith("by_")}
os.chdir(os.environ["DATA"])
if sys.argv[1] == "setup":
    for name in (*WAYS, "second"):
        pathlib.Path(name).write_bytes(BYTES)
    shutil.copyfile("/bin/sh", "program")
else:
    os.chmod("program", 0o755)
    subprocess.run(["./program", "-c", ":"], check=True)
    for name, way in WAYS.items():
        way(os.open(name, os.O_RDWR))
