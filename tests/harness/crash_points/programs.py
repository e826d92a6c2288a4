"""Tiny programs that keep the numbers 1 to 3 in $DATA: programs.py KIND work|check.

The work prints each number that it takes to be durable. The variable BUG switches a mistake on."""

import mmap
import os
import sys

BUG = os.environ.get("BUG", "")
NUMBERS = (1, 2, 3)
RECORD = 1500


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def read(path):
    if not os.path.exists(path):
        return None
    with open(path, "rb") as file:
        return file.read()


def put(path, content, flags=os.O_TRUNC, syncs=True):
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | flags)
    while content:
        written = os.write(descriptor, content)
        content = b"" if BUG == "ignores-short-write" else content[written:]
    try:
        if syncs:
            os.fsync(descriptor)
    except OSError:
        if BUG != "repeats-failed-sync":
            raise
        os.fsync(descriptor)
    os.close(descriptor)


def replace(path, content):
    put("new", content, syncs=BUG != "renames-unsynced-file")
    os.rename("new", path)
    if BUG != "unsynced-rename":
        sync(".")


def record(number):
    return b"%d" % number * RECORD


def write_snapshot(number):
    (put if BUG == "truncates-in-place" else replace)("state", b"%d" % number)


def read_snapshot():
    content = read("state")
    return 0 if content is None else int(content)


def write_with_header(number):
    if number == 1:
        (put if BUG == "header-after-creation" else replace)("meta", b"version 1")
    write_snapshot(number)


def read_with_header():
    assert read("meta") in (None, b"version 1"), "no header"
    return read_snapshot()


def write_log(number):
    put("log", record(number), os.O_APPEND)
    if number == 1 and BUG != "unsynced-creation":
        sync(".")


def read_log():
    content = read("log") or b""
    count = 0
    while count < len(NUMBERS) and content[count * RECORD:].startswith(record(count + 1)):
        count += 1
    assert BUG != "refuses-torn-end" or len(content) % RECORD == 0, "the log ends in a record"
    if BUG == "rewrites-in-recovery":
        put("log", content[:count * RECORD])
    elif len(content) > count * RECORD:
        os.truncate("log", count * RECORD)
    return count


def write_with_commit(number):
    put("values", record(number), os.O_APPEND, syncs=BUG != "commits-first")
    write_snapshot(number)
    sync("values")


def read_with_commit():
    count = read_snapshot()
    assert (read("values") or b"").startswith(b"".join(map(record, NUMBERS[:count]))), "no value"
    return count


def write_mapped(number):
    if number == 1:
        replace("state", b"0")
    with open("state", "r+b") as file, mmap.mmap(file.fileno(), 1) as mapping:
        mapping[:] = b"%d" % number
        if BUG == "prints-before-msync":
            print(number, flush=True)
        mapping.flush()


def write_journaled(number):
    """Overwrites `state`, whose new content stays in `journal` until that is durable."""
    if number == 1:
        replace("state", b"0")
    replace("journal", b"%d" % number)
    print(number, flush=True)
    read_journaled()


def read_journaled():
    content = read("journal")
    if content is not None:
        # After a failed sync, the cache may have what the disk lacks.
        if BUG != "recovers-from-cache" or read("state") != content:
            put("state", content, 0)
        sync("state")
        os.remove("journal")
        sync(".")
    return read_snapshot()


KINDS = {"snapshot": (write_snapshot, read_snapshot),
         "header": (write_with_header, read_with_header),
         "log": (write_log, read_log), "commit": (write_with_commit, read_with_commit),
         "mapped": (write_mapped, read_snapshot), "journal": (write_journaled, read_journaled)}


def main(kind, step):
    os.chdir(os.environ["DATA"])
    write, recover = KINDS[kind]
    if step == "check":
        acknowledged = max(map(int, sys.stdin.read().split()), default=0)
        found = recover()
        if found < acknowledged:
            sys.exit(f"{acknowledged} was acknowledged, but {found} is there")
        sys.exit()
    for number in NUMBERS:
        write(number)
        print(number, flush=True)


main(*sys.argv[1:])
