"""Draws the throughput and the p99 latency of three nodes, beside those of etcd."""

import subprocess
from pathlib import Path

from tools.figures.tables import Load, Work, number

STYLE = """
set terminal pngcairo size 960,400 font "sans,10" noenhanced
set multiplot
set style fill solid noborder
set border 2
unset xtics
set ytics scale 0
"""
SERVERS = (("plumbd", -0.2, "#1f6feb"), ("etcd", 0.2, "#a8b0ba"))


def make_panel(works: list[dict[str, Work]], field: str, title: str, left: float) -> str:
    most = max(getattr(work[server], field) for work in works for server, _, _ in SERVERS)
    lines = [f'set title "{title}"', f"set xrange [0:{most * 1.25}]",
             f"set lmargin at screen {left}; set rmargin at screen {left + 0.35}"]
    plots = []
    for server, shift, colour in SERVERS:
        values = [getattr(work[server], field) for work in works]
        lines += [f"${server} << END",
                  *(f'{one} {i + shift} "{number(one)}"' for i, one in enumerate(values)), "END"]
        plots += [f'${server} using ($1/2):2:($1/2):(0.18) with boxxy lc "{colour}" t "{server}"',
                  f"${server} using 1:2:3 with labels left offset 0.5,0 notitle"]
    return "\n".join([*lines, "plot " + ", ".join(plots)])


def draw(loads: dict[Load, dict[str, Work]], file: Path) -> None:
    shown = [load for load in loads if load.nodes == 3 and load.clients > 1]
    works = [loads[load] for load in shown]
    names = ", ".join(f'"{one.name}, {one.clients:,} clients" {i}' for i, one in enumerate(shown))
    script = [STYLE, f"set yrange [{len(shown) - 0.5}:-0.5]; set ytics ({names}); unset key",
              make_panel(works, "per_second", "operations per second (more is better)", 0.26),
              'unset ytics; set key top right title "three nodes"',
              make_panel(works, "p99_ms", "p99 latency in ms (less is better)", 0.63),
              "unset multiplot"]
    file.write_bytes(subprocess.run(["gnuplot"], input="\n".join(script).encode(), check=True,
                                    stdout=subprocess.PIPE).stdout)
