"""Time and memory of moves between etcd and plumbd: move_bench.py PROGRAMS.

etcd is filled with random keys, each written twice, and values of 1 KiB that compress to half. A
restore is timed until the first read. Needs Debian's Python, and about 5 GiB of disk."""

import random
import sys
import time

import grpc

from support import compile_messages, etcd, given

FLAGS = (f"--quota-backend-bytes={8 << 30}", "--max-txn-ops=1000")


def fill(member, mib, messages, draw):
    with grpc.insecure_channel(member.address, [("grpc.enable_http_proxy", 0)]) as channel:
        send = channel.unary_unary("/etcdserverpb.KV/Txn")
        status = channel.unary_unary("/etcdserverpb.Maintenance/Status")
        while messages.StatusResponse.FromString(status(b"")).dbSize < mib << 20:
            keys = [b"/registry/%032x" % draw.getrandbits(128) for _ in range(6000)] * 2
            for at in range(0, len(keys), 500):
                puts = [{"request_put": {"key": key, "value": draw.randbytes(512) * 2}}
                        for key in keys[at:at + 500]]
                send(messages.TxnRequest(success=puts).SerializeToString())


def seconds_of(action):
    start = time.monotonic()
    action()
    return time.monotonic() - start


def measure(kind, file):
    with etcd.Etcd(*FLAGS, kind=kind, members=[1]) as copy:
        restore = seconds_of(lambda: (copy.restore(file), copy.etcdctl("get", "k")))
        memory = copy[1].memory_mib("VmHWM")
        copy.start()
        save = seconds_of(lambda: copy.etcdctl("snapshot", "save", "again.db"))
        print(f"{file.stat().st_size >> 20:5} MiB  {kind:12}  restore {restore:5.1f} s"
              f" {memory:5.0f} MiB  save {save:5.1f} s {copy[1].memory_mib('VmHWM'):5.0f} MiB")
        return restore, save


def main():
    given.programs = sys.argv[1]
    messages, draw = compile_messages("network/etcd"), random.Random(1)
    with etcd.Etcd(*FLAGS, kind="etcd", members=[1]) as source:
        source.start()
        for mib in (256, 512, 1024):
            fill(source[1], mib, messages, draw)
            source.etcdctl("snapshot", "save", "etcd.db")
            theirs, ours = (measure(kind, source.path / "etcd.db")
                            for kind in ("etcd", "mvcc as etcd"))
            print(f"ratios: restore {ours[0] / theirs[0]:.1f}, save {ours[1] / theirs[1]:.1f}")


if __name__ == "__main__":
    main()
