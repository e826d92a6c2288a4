"""Draws mutants of nodes/, and writes copies of the sources with each mutant behind a switch.

The copies go to BUILD/woven, and the list to BUILD/mutants.json.
"""

import argparse
import dataclasses
import hashlib
import json
import random
import sys
import tempfile
from pathlib import Path

from clang.cindex import Diagnostic, Index, TranslationUnit

from plants import weave
from tools.mutants.sites import ParsedSource, Site, anchors_in

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

FORMS = {"negate": "condition", "boundary": "expression", "drop": "statement"}
PROLOGUE = '#include "tools/mutants/switch.h"\n#pragma clang diagnostic ignored "-Weverything"\n'
COMMON_HEADERS = '#include "cmake/precompiled.hpp"\n#include "nodes/replica/replica.h"\n'


@dataclasses.dataclass(frozen=True)
class Mutant:
    number: int
    file: str
    site: Site


class Parser:
    def __init__(self, root: Path, flags: list[str]) -> None:
        self.root = root
        self.flags = ["-std=c++23", "-w", f"-I{root}", *flags]
        self.index = Index.create(excludeDecls=True)

    def parse(self, path: Path) -> TranslationUnit:
        # An incomplete unit instantiates few templates, which saves most of the time.
        unit = self.index.parse(str(path), self.flags, options=TranslationUnit.PARSE_INCOMPLETE)
        for diagnostic in unit.diagnostics:
            if diagnostic.severity >= Diagnostic.Error:
                sys.exit(f"libclang cannot parse {path}: {diagnostic}")
        return unit

    def precompile(self, includes: str, folder: Path) -> None:
        (folder / "common.hpp").write_text(includes)
        self.parse(folder / "common.hpp").save(str(folder / "common.pch"))
        self.flags += ["-include-pch", str(folder / "common.pch")]


def read_sources(root: Path) -> dict[str, str]:
    return {
        path.relative_to(root).as_posix(): path.read_text("latin-1")
        for path in sorted(root.glob("nodes/**/*.cc"))
    }


def draw(sources: dict[str, str], parser: Parser, count: int, seed: int) -> list[Mutant]:
    """Takes the first sites of the shuffled anchors, so each site has the same chance."""
    anchors = [(file, *anchor) for file, source in sources.items() for anchor in anchors_in(source)]
    random.Random(seed).shuffle(anchors)
    found: list[tuple[str, Site]] = []
    # A parsed file takes much memory, so it answers for a batch of anchors and is then released.
    size = 4 * count
    for first in range(0, len(anchors), size):
        batch = anchors[first : first + size]
        known = {}
        for anchor in batch:
            if len(found) == count:
                break
            file = anchor[0]
            if anchor not in known:
                parsed = ParsedSource(parser.parse(parser.root / file), sources[file])
                known.update(
                    {other: parsed.site_at(*other[1:]) for other in batch if other[0] == file}
                )
            if known[anchor]:
                found.append((file, known[anchor]))
    return [Mutant(number, file, site) for number, (file, site) in enumerate(found, 1)]


class MutantWeaver(weave.Weaver):
    def choose(
        self, form: str, start: int, end: int, planted: list[tuple[str, weave.Block]], original: str
    ) -> str:
        [(number, new)] = planted  # nodes of a syntax tree never cross
        switch = f"::plumbline::mutants::on({number})"
        if form == "condition":
            return f"({switch} != static_cast<bool>({original}))"
        if form == "expression":
            return f"({switch} ? ({new.text}) : ({original}))"
        return f"{{ if (!{switch}) {{ {original} }} }}"


def woven_copies(sources: dict[str, str], mutants: list[Mutant]) -> dict[str, str]:
    edits: dict[str, list[weave.Edit]] = {}
    for mutant in mutants:
        site = mutant.site
        edits.setdefault(mutant.file, []).append(
            weave.Edit(
                str(mutant.number),
                mutant.file,
                FORMS[site.change],
                site.old,
                weave.Block(site.new, 0),
                site.start,
                site.end,
            )
        )
    copies = {}
    for file, own in edits.items():
        text = MutantWeaver(file, sources[file], [], "").region(0, len(sources[file]), own)
        copies[file] = f'{PROLOGUE}#line 1 "{file}"\n{text.encode("latin-1").decode()}'
    return copies


def describe(mutant: Mutant, source: str) -> dict[str, object]:
    site = mutant.site
    change = (
        f"`{site.old}` becomes `{site.new}`"
        if site.change == "boundary"
        else f"{site.change} `{site.old}`"
    )
    return {
        "number": mutant.number,
        "file": mutant.file,
        "line": source.count("\n", 0, site.start) + 1,
        "change": change.encode("latin-1").decode(),
    }


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument(
        "build", type=Path, help="folder of the preset mutants, with its generated headers"
    )
    arguments.add_argument("count", type=int, help="number of mutants")
    arguments.add_argument("draw", type=int, help="seed of the choice")
    options = arguments.parse_args()
    sources = read_sources(ROOT)
    inputs = hashlib.sha256(json.dumps([sources, options.count, options.draw]).encode()).hexdigest()
    listing = options.build / "mutants.json"
    if listing.exists() and json.loads(listing.read_text())["inputs"] == inputs:
        return
    listing.unlink(missing_ok=True)
    print(f"drawing {options.count} mutants", file=sys.stderr)
    parser = Parser(ROOT, [f"-I{options.build / 'generated'}", '-DPLUMBLINE_VERSION=""'])
    with tempfile.TemporaryDirectory() as folder:
        parser.precompile(COMMON_HEADERS, Path(folder))
        mutants = draw(sources, parser, options.count, options.draw)
    weave.write_all(woven_copies(sources, mutants), options.build / "woven")
    described = [describe(mutant, sources[mutant.file]) for mutant in mutants]
    listing.write_text(
        json.dumps({"inputs": inputs, "draw": options.draw, "mutants": described}, indent=1)
    )


if __name__ == "__main__":
    main()
