"""Draws the throughput and the p99 latency of three nodes, beside those of etcd."""

from pathlib import Path

from matplotlib.figure import Figure  # type: ignore[import]

from tools.figures.tables import Load, Work, number

COLOURS = {"plumbd": "#1f6feb", "etcd": "#a8b0ba"}
PANELS = {"per_second": "operations per second (more is better)",
          "p99_ms": "p99 latency in ms (less is better)"}


def draw(loads: dict[Load, dict[str, Work]], file: Path) -> None:
    shown = [load for load in loads if load.nodes == 3 and load.clients > 1]
    figure = Figure(figsize=(9, 3.8), layout="constrained")
    for axes, (field, title) in zip(figure.subplots(1, 2, sharey=True), PANELS.items()):
        for shift, (server, colour) in zip((-0.2, 0.2), COLOURS.items()):
            values = [getattr(loads[load][server], field) for load in shown]
            bars = axes.barh([row + shift for row in range(len(shown))], values, 0.38,
                             color=colour, label=server)
            axes.bar_label(bars, list(map(number, values)), padding=3, fontsize=9)
        axes.set_title(title, loc="left", fontsize=11)
        axes.set_xticks([])
        axes.margins(x=0.15)
        axes.spines[["top", "right", "bottom"]].set_visible(False)
    axes.set_yticks(range(len(shown)), [f"{one.name}, {one.clients:,} clients" for one in shown])
    axes.invert_yaxis()
    axes.legend(title="three nodes", frameon=False)
    figure.savefig(file, dpi=110, metadata={"Software": None})
