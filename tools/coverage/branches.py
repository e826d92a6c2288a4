"""The branches of a program that clang has instrumented, and those that one run has taken.

llvm-cov needs longer to evaluate the counters of a run than the simulator needs for the run. So
this module reads the program's mapping once, and applies it to each run. LLVM's manual describes
the bytes under "LLVM Code Coverage Mapping Format".
"""

import array
import collections
import functools
import hashlib
import posixpath
import struct
import zlib
from typing import Iterable, Iterator, NamedTuple, Sequence

ZERO, COUNTER, DIFFERENCE = 0, 1, 2  # tags of a count; the fourth is a sum
EXPANSION_BIT = 4
BRANCH_REGION = 4
GAP_BIT = 1 << 31
COUNTERS_IN_RAW_HEAD = 40  # the offset of their number, and of the padding after them


class Branch(NamedTuple):
    """One outcome of a condition. All instances of a template share it."""

    source: str
    line: int
    column: int
    end_line: int
    end_column: int
    outcome: bool


Terms = tuple[tuple[int, int], ...]  # a count, as the index and the factor of each counter
Function = tuple[int, int]  # the hashes of its name and of its structure


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data = data
        self.at = 0

    def take(self, count: int) -> bytes:
        self.at += count
        return self.data[self.at - count:self.at]

    def number(self) -> int:
        value, shift, byte = 0, 0, 0x80
        while byte & 0x80:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            shift += 7
        return value


def hash_of(data: bytes) -> int:
    return int.from_bytes(hashlib.md5(data, usedforsecurity=False).digest()[:8], "little")


def records_of(section: bytes, head: str) -> Iterator[tuple[tuple[int, ...], bytes]]:
    """The second field of each head is the length of its body. Records are aligned to 8 bytes."""
    reader = Reader(section)
    while reader.at < len(section):
        fields = struct.unpack(head, reader.take(struct.calcsize(head)))
        yield fields, reader.take(fields[1])
        reader.take(-reader.at % 8)


def read_sources(body: bytes) -> list[str]:
    """Of one unit of translation. The build makes their paths relative to the checkout."""
    reader = Reader(body)
    count, _, compressed = reader.number(), reader.number(), reader.number()
    if compressed:
        reader = Reader(zlib.decompress(reader.take(compressed)))
    return [posixpath.normpath(reader.take(reader.number()).decode()) for _ in range(count)]


def read_branches(body: bytes, sources: list[str]) -> Iterator[tuple[Branch, Terms]]:
    """Of a function's own text. Macros follow that, and hold only the branches of assertions."""
    reader = Reader(body)
    files = [reader.number() for _ in range(reader.number())]
    operands = [(reader.number(), reader.number()) for _ in range(reader.number())]

    @functools.cache
    def terms_of(count: int) -> Terms:
        index, tag = divmod(count, 4)
        if tag in (ZERO, COUNTER):
            return ((index, 1),) if tag == COUNTER else ()
        factors = collections.Counter(dict(terms_of(operands[index][0])))
        for counter, factor in terms_of(operands[index][1]):
            factors[counter] += -factor if tag == DIFFERENCE else factor
        return tuple(factors.items())

    line = 0
    for _ in range(reader.number()):
        is_branch = reader.number() == BRANCH_REGION * 2 * EXPANSION_BIT
        counts = {True: reader.number(), False: reader.number()} if is_branch else {}
        line += reader.number()
        column, lines, end_column = reader.number(), reader.number(), reader.number() % GAP_BIT
        for outcome, count in counts.items():
            if count != ZERO:  # otherwise the condition is a constant
                yield (Branch(sources[files[0]], line, column, line + lines, end_column, outcome),
                       terms_of(count))


class RawProfile:
    """A file of counters. Those of one program differ only in the counters."""

    def __init__(self, sample: bytes, names: bytes) -> None:
        """`names` is the section __llvm_prf_names, which follows the counters in the file."""
        self.size, padding = struct.unpack_from("<QQ", sample, COUNTERS_IN_RAW_HEAD)
        self.end = sample.index(names) - padding
        self.begin = self.end - 8 * self.size
        self.sample = sample

    def read(self, data: bytes) -> Sequence[int]:
        return array.array("Q", data[self.begin:self.end])

    def write(self, counters: Iterable[int]) -> bytes:
        return (self.sample[:self.begin] + array.array("Q", counters).tobytes()
                + self.sample[self.end:])


def read_text_profile(text: bytes) -> dict[Function, list[int]]:
    """The counters of each function, from `llvm-profdata merge -text`."""
    functions = {}
    for record in text.split(b"\n\n")[:-1]:
        name, _, structure, _, size, _, *rest = record.split(b"\n")
        functions[hash_of(name), int(structure)] = [int(value) for value in rest[:int(size)]]
    return functions


def read_mapping(covmap: bytes, covfun: bytes,
                 positions: dict[Function, list[int]]) -> dict[Branch, Terms]:
    """How often a branch was taken, in terms of the counters at these positions of a raw profile.

    The bytes are those of the sections __llvm_covmap and __llvm_covfun.
    """
    units = {hash_of(body): read_sources(body) for _, body in records_of(covmap, "<IIII")}
    mapping: dict[Branch, Terms] = collections.defaultdict(tuple)
    for (name, _, structure, unit), body in records_of(covfun, "<QIQQ"):
        own = positions.get((name, structure))
        for branch, terms in read_branches(body, units[unit]):
            mapping[branch] += tuple((own[index], factor) for index, factor in terms if own)
    return mapping
