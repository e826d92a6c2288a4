"""Turns the output of each benchmark into the tables of the manual."""

import re
from typing import NamedTuple

from tools.suites import markdown_table

LOADS = {"get": "get", "put": "put", "k8s": "Kubernetes", "k8s_tls": "Kubernetes, mTLS"}


class Load(NamedTuple):
    nodes: int
    name: str
    clients: int


class Work(NamedTuple):
    per_second: float
    loop_us: float  # zero for etcd, which has no single loop
    cpu_us: float
    p99_ms: float


def find_rows(pattern: str, text: str) -> list[list[str]]:
    rows = [list(row.groups()) for row in re.finditer(pattern, text, re.M)]
    if not rows:
        raise ValueError(f"no line of the output matches {pattern}")
    return rows


def make_table(head: str, rows: list[list[str]]) -> str:
    return markdown_table(head.split(" | "), [[*row] for row in rows])


def ratio(own: float | str, other: float | str) -> str:
    return f"{float(own) / float(other):.2f}×"


def number(figure: float | str) -> str:
    value = float(figure)
    return f"{value:,.0f}" if value >= 10 else f"{value:.2g}"


def read_loads(text: str) -> dict[Load, dict[str, Work]]:
    """Returns the work of each server under each load of loop_bench."""
    loads: dict[Load, dict[str, Work]] = {}
    for nodes, block in find_rows(r"^(\d) nodes?; etcd.*\n((?:.+\n)+)", text):
        for name, clients, server, rest in find_rows(r"^(\w+) +(\d+) clients +(\w+)(.*)", block):
            figures = [float(one) for one in re.findall(r"([\d.]+) \(", rest)]
            if server == "etcd":
                figures.insert(1, 0)
            load = Load(int(nodes), LOADS[name], int(clients))
            loads.setdefault(load, {})[server] = Work(*figures)
    return dict(sorted(loads.items(), key=lambda one: one[0].nodes))


def mvcc(text: str) -> str:
    loads = read_loads(text)
    rows = []
    for load, work in loads.items():
        own, etcd = work["plumbd"], work["etcd"]
        rows.append([load.name, str(load.nodes), number(load.clients),
                     ratio(own.per_second, etcd.per_second), ratio(own.cpu_us, etcd.cpu_us),
                     ratio(own.p99_ms, etcd.p99_ms), f"{number(own.loop_us)} µs"])
    others = [[title, *(f"{one}×" for one, in find_rows(rf"^{name}, .* etcd .*\((.*)\)", text))]
              for name, title in (("p99 to watchers", "p99 from a put to 1,000 watchers"),
                                  ("memory", "memory after the puts"),
                                  ("k8s memory", "memory under the load Kubernetes"),
                                  ("restart", "time of a restart"))]
    version = find_rows(r"; etcd (.+)", text)[0][0]
    floor = number(loads[Load(1, "get", 100)]["floor"].loop_us)
    return "\n\n".join([
        make_table("load | nodes | clients | throughput | CPU time | p99 | event loop", rows),
        make_table("ratio to etcd | 1 node | 3 nodes", others),
        f"The version of etcd is {version}. With 100 clients, a bare nghttp2 server that answers a"
        f" constant needs {floor} µs for a call."])


def threads(text: str) -> str:
    """Only the loads in which one node has used its connection threads."""
    figure = r" +(\S+) \(\S+\)"
    rows = find_rows(rf"^(?!three)(\S.*?) +(\d+)  plumbd{figure * 4} +(\S+) +(\d+) +(\d+)$", text)
    return make_table(
        "load | clients | loop | connection threads | all threads | 2 cores, measured"
        " | 8 cores, projected | 16 cores, projected",
        [[load, number(clients), *(f"{number(time)} µs" for time in (loop, lent, total)),
          *(f"{number(round(float(one), -2))}/s" for one in (rate, *projected))]
         for load, clients, rate, _, total, loop, lent, *projected in rows])


def controller(text: str) -> str:
    rows = find_rows(r"^((?:writes per|from a synced|server memory).*?)  +(\S+) +(\S+)", text)
    return make_table("measure | Redis | `plumbd` | ratio",
                      [[name, number(redis), number(own), ratio(own, redis)]
                       for name, redis, own in rows])


def ring(text: str) -> str:
    stores = [find_rows(rf"^{name} +(\w+) +(\d+) +(\d+) +(\S+)", text)
              for name in ("ring", "replica", "redis")]
    return make_table(
        "operation | clients | ring | ratio to the map | ratio to Redis | p99",
        [[kind, clients, f"{number(rate)}/s", ratio(rate, raft[2]), ratio(rate, redis[2]),
          f"{number(p99)} ms"] for (kind, clients, rate, p99), raft, redis in zip(*stores)])


def idle_partitions(text: str) -> str:
    rows = find_rows(r"^  ((?:idle|restart|kill).*?)  +(\S+) +(\S+)", text)
    return make_table("measure | 1 partition | 10,000 partitions",
                      [[name, number(one), number(many)] for name, one, many in rows])


def busy_partitions(text: str) -> str:
    (other, one), = find_rows(r"--store mvcc, 1 partition +(\S+) +(\S+)", text)
    (count, many), = find_rows(r"^  1 partition, (\d+) partitions +\S+ +(\S+)", text)
    return make_table("partitions | writes of 1,000 clients | ratio to the MVCC store",
                      [[number(partitions), f"{number(rate)}/s", ratio(rate, other)]
                       for partitions, rate in (("1", one), (count, many))])


def clients(text: str) -> str:
    rows = find_rows(r"^(.+?) +(\w+) +(\d+) +\d+ MiB +(\S+) KiB each", text)
    etcd = {name: f"{number(each)} KiB" for name, server, _, each in rows if server == "etcd"}
    return make_table("waiting clients | number | `plumbd` | etcd",
                      [[name, number(count), f"{number(each)} KiB", etcd.get(name, "")]
                       for name, server, count, each in rows if server != "etcd"])


def memory(text: str) -> str:
    return make_table(
        "store | peak memory | failed small writes | slowest small write | large requests end in",
        find_rows(r"^(\w+): .*peak (\d+ MiB); (\d+) of .* took (\S+ s);.* within (.*)", text))


def elections(text: str) -> str:
    return make_table("signal | median | longest",
                      find_rows(r"after (SIG\w+): median (\S+ s).* longest of \d+ (.*)", text))


def checkers(text: str) -> str:
    rows = find_rows(r"^(\w.*?) +strict-serializable +(\w+) +(\S+ s)", text)
    return make_table("history | verdict | CPU time", rows)


def replace_section(page: str, name: str, content: str) -> str:
    head, tail = f"<!-- figures: {name} -->\n", "<!-- end -->"
    begin = page.index(head) + len(head)
    return f"{page[:begin]}\n{content.strip()}\n\n{page[page.index(tail, begin):]}"
