"""Which node leads a Raft store, by the logs of its nodes."""

import re

from .waiting import until

CHANGE = re.compile(r"(?:(leads)|follows node (\d+)|has no leader) in term (\d+)")


def view_of(node):
    """Returns (leader, term) as the node has last logged them. Zero: it knows none."""
    leads, follows, term = (CHANGE.findall(node.log()) or [("", "", 0)])[-1]
    return node.number if leads else int(follows or 0), int(term)


def await_leader(nodes):
    """Returns (leader, term) when one of these nodes leads, and the others follow it."""
    by_number = {node.number: node for node in nodes}

    def agreed():
        (leader, term), *others = {view_of(node) for node in by_number.values()}
        return not others and leader in by_number and (by_number[leader], term)
    return until(agreed, lambda: "".join(node.log() for node in by_number.values()))
