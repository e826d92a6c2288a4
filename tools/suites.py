"""What the measurements `campaign` and `mutants` share: their suites, and the form of tables."""

from pathlib import Path

SUITES = Path("scenarios/suites")
CONTROL = "control"  # each of its scenarios must fail
REAL = "real"  # for real processes


def passing_suites(folder: Path) -> list[Path]:
    return sorted(
        suite for suite in folder.iterdir() if suite.is_dir() and suite.name not in (CONTROL, REAL)
    )


def markdown_table(head: list[str], rows: list[list[object]]) -> str:
    def line(cells: list[object]) -> str:
        texts = (f"{cell:,}" if isinstance(cell, int) else str(cell) for cell in cells)
        return "| " + " | ".join(texts) + " |"

    rule = "|---|" + "--:|" * (len(head) - 1)
    return "\n".join([line(head), rule, *map(line, rows)])
