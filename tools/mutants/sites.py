"""Finds the sites at which a C++ source can be changed mechanically.

Each site belongs to exactly one token, its anchor. A pattern finds the anchors, which is cheap,
and libclang decides whether an anchor has a site. Sources are read as Latin-1, so that offsets
count bytes, as those of libclang do.
"""

import dataclasses
import re
from typing import Optional

from clang.cindex import Cursor, CursorKind, TranslationUnit, TypeKind

LITERAL = r"""R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+\'"""
COMMENT = r"(?P<comment>//[^\n]*|/\*(?s:.*?)\*/)"
# clang-format puts spaces around a comparison, and none around the brackets of a template.
TOKEN = re.compile(
    rf"{LITERAL}|{COMMENT}|(?P<anchor>\b(?:if|while)(?= \()|[?;]|(?<=\s)[<>]=?(?=\s))"
)
MOVED = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
BRANCHES = {
    "if": CursorKind.IF_STMT,
    "while": CursorKind.WHILE_STMT,
    "?": CursorKind.CONDITIONAL_OPERATOR,
}
FOR_TESTS = ("PLUMB_ASSERT", "static_assert", "marks::may_stall", "marks::name_")
JUMPS = (CursorKind.BREAK_STMT, CursorKind.CONTINUE_STMT, CursorKind.RETURN_STMT)


@dataclasses.dataclass(frozen=True)
class Site:
    change: str  # negate, boundary or drop
    start: int
    end: int
    old: str
    new: str


def anchors_in(source: str) -> list[tuple[int, str]]:
    return [(match.start(), match["anchor"]) for match in TOKEN.finditer(source) if match["anchor"]]


def as_one_line(code: str) -> str:
    return re.sub(
        r"\s*\n\s*", " ", TOKEN.sub(lambda match: "" if match["comment"] else match[0], code)
    )


def span(node: Cursor) -> tuple[int, int]:
    return node.extent.start.offset, node.extent.end.offset


def only_traces(node: Cursor) -> bool:
    """Whether a statement does nothing but emit trace records and count probes."""
    children = list(node.get_children())
    if node.kind == CursorKind.CALL_EXPR:
        return node.type.kind == TypeKind.VOID and any(
            re.search(r"\btrace::(Kind|Probe)$", child.type.get_canonical().spelling)
            for child in children
        )
    is_wrapper = node.kind in (CursorKind.COMPOUND_STMT, CursorKind.UNEXPOSED_EXPR)
    return is_wrapper and bool(children) and all(map(only_traces, children))


class ParsedSource:
    def __init__(self, unit: TranslationUnit, source: str) -> None:
        self.source = source
        self.declarations = [
            node
            for node in unit.cursor.get_children()
            if node.location.file and node.location.file.name == unit.spelling
        ]

    def site_at(self, offset: int, anchor: str) -> Optional[Site]:
        path = self.path_to(offset - 1 if anchor == ";" else offset)
        if all(node.kind != CursorKind.COMPOUND_STMT for node in path) or any(
            map(self.only_observes, path)
        ):
            return None
        if anchor == ";":
            return self.dropped_statement(path, offset)
        if anchor in MOVED:
            return self.moved_boundary(path, offset, anchor)
        return self.negated_condition(path[-1]) if path[-1].kind == BRANCHES[anchor] else None

    def path_to(self, offset: int) -> list[Cursor]:
        """The nodes that contain this byte, from the outermost to the innermost."""
        path, nodes = [], self.declarations
        while inside := [node for node in nodes if offset in range(*span(node))]:
            # Siblings can overlap: the name of an overloaded [] or () spans its arguments.
            path.append(min(inside, key=lambda node: len(range(*span(node)))))
            nodes = list(path[-1].get_children())
        return path

    def only_observes(self, node: Cursor) -> bool:
        if self.source.startswith(FOR_TESTS, span(node)[0]):
            return True
        if node.kind == CursorKind.IF_STMT:
            return all(map(only_traces, list(node.get_children())[1:]))
        return only_traces(node)

    def negated_condition(self, branch: Cursor) -> Optional[Site]:
        for child in branch.get_children():
            start, end = span(child)
            # A condition that declares a variable has no such child.
            if child.kind.is_expression() and self.source[end:].lstrip()[0] in ")?":
                old = as_one_line(self.source[start:end])
                return Site("negate", start, end, old, f"!({old})")
        return None

    def moved_boundary(self, path: list[Cursor], offset: int, sign: str) -> Optional[Site]:
        after = offset + len(sign)
        around = [node for node in path if span(node)[0] < offset and after < span(node)[1]]
        start, end = span(around[-1])
        if not any(
            span(node) == (start, end)
            and node.type.get_canonical().kind in (TypeKind.BOOL, TypeKind.DEPENDENT)
            for node in around
        ):
            return None
        new = self.source[start:offset] + MOVED[sign] + self.source[after:end]
        return Site("boundary", start, end, as_one_line(self.source[start:end]), as_one_line(new))

    def dropped_statement(self, path: list[Cursor], semicolon: int) -> Optional[Site]:
        for parent, node in zip(path, path[1:]):
            start, end = span(node)
            if (
                end != semicolon
                or not parent.kind.is_statement()
                or not (node.kind.is_expression() or node.kind in JUMPS)
            ):
                continue
            # The parts in the brackets of `for` and `if` are no statements of their own.
            is_body = (
                as_one_line(self.source[span(parent)[0] : start])
                .rstrip()
                .endswith((")", ":", "else"))
            )
            if parent.kind != CursorKind.COMPOUND_STMT and not is_body:
                return None
            if node.kind == CursorKind.RETURN_STMT and not can_drop_return(
                path[: path.index(node) + 1]
            ):
                return None
            return Site("drop", start, end + 1, as_one_line(self.source[start : end + 1]), ";")
        return None


def can_drop_return(path: list[Cursor]) -> bool:
    """Without this return, a function with a result must still reach another one."""
    if not list(path[-1].get_children()):
        return True
    bodies = [
        node
        for parent, node in zip(path, path[1:])
        if node.kind == CursorKind.COMPOUND_STMT and not parent.kind.is_statement()
    ]
    last = list(bodies[-1].get_children())[-1]
    return last.kind == CursorKind.RETURN_STMT and span(last) != span(path[-1])
