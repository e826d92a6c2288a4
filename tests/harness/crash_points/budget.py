"""For campaigns of `plumbline crash` whose time ends before their last disk."""

import json


def status_within_budget(out):
    """That of a correct program. The speed of the machine decides whether each group is checked."""
    points = json.loads((out / "campaigns.jsonl").read_bytes().splitlines()[-1])["crash_points"]
    gaps = json.loads((out / "suite.json").read_bytes()).get("gaps", [])
    assert {one["kind"] for one in gaps} <= {"crash-points"}, gaps
    return 0 if points["groups_checked"] == points["groups"] else 4
