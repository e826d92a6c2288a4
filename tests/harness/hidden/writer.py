"""writer.py WAY...: writes a false assertion in each way, whose name is the id."""

import ctypes
import json
import mmap
import os
import sys

PATH = os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"]
ODD_DETAILS = {
    "bytes": b'{"k":"\xff\x01\x00"}', "nan": b'{"k":nan,"l":-Infinity,"id":"other"}',
    "newline": b'{"k":"a\nb"}', "quote": b'{"k":"a"b}"}', "escape": b'"\\udc80\\x"',
    "nothing": b"", "deep": b"[" * 5000, "nested": b'{"antithesis_assert":{"condition":true}}'}


def record(name, details=b"{}"):
    """With the order of the SDK for C++, in which the details come before the id."""
    return (b'{"antithesis_assert":{"condition":false,"details":' + details
            + b',"hit":true,"id":' + json.dumps(name).encode() + b"}}\n")


def write(way):
    line = record(way, b'"%s"' % (b"x" * (17 << 20)) if way == "long"
                  else ODD_DETAILS.get(way, b"{}"))
    if way == "library":
        library = ctypes.CDLL("/usr/lib/libvoidstar.so")
        return library.fuzz_json_data(line, len(line) - 1)
    if way in ("rename", "symlink"):
        other = os.path.join(os.path.dirname(PATH), way)
        if way == "symlink":
            os.symlink(PATH, other)
        with open(other, "wb") as file:
            file.write(line)
        return way == "rename" and os.rename(other, PATH)
    file = os.open(PATH, os.O_RDWR | os.O_CREAT | os.O_APPEND * (way in ODD_DETAILS))
    end = os.fstat(file).st_size
    os.lseek(file, end, os.SEEK_SET)
    if way == "pwrite":
        os.pwrite(file, line, end)
    elif way == "pwritev2":
        os.pwritev(file, [line[:9], line[9:]], end, os.RWF_DSYNC)
    elif way == "mapping":
        os.ftruncate(file, end + 4096)
        mapped = mmap.mmap(file, 0)
        os.close(file)
        mapped[end:end + len(line)] = line
    elif way == "sendfile":
        source = os.memfd_create("source")
        os.pwrite(source, line, 0)
        os.sendfile(file, source, 0, len(line))
    elif way == "unended":
        os.write(file, b'{"antithesis_assert":{"id":"unended","condition":false,"details":{"a":"')
    else:
        os.writev(file, [line])
    return None


for one in sys.argv[1:]:
    write(one)
