"""Draws mutants of a small program and runs them; hunts mutants in runs with chosen verdicts."""

import array
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tools.mutants import draw, hunt
from tools.mutants.runs import Run, Runs

COMPILER = sys.argv.pop(1)
SOURCE = """
#define PLUMB_ASSERT(condition) do { if (!(condition)) __builtin_trap(); } while (false)
namespace trace { struct Probe {}; }
void reached(const trace::Probe&) {}
struct Lease { explicit operator bool() const { return true; } };
constexpr int limit(int n) {
  if (n >= 3) return 30;
  return 10;
}
static_assert(limit(3) > 10);
int main() {
  int sum = sizeof("if (ä < b);") - 13;  // if (a < b);
  for (int i = 0; i < 3; ++i) sum += 1;
  PLUMB_ASSERT(sum < 9);
  if (sum > 1) reached(trace::Probe());
  if (Lease lease = Lease()) sum *= 1;
  const int most = limit(sum);
  return sum + most + (Lease() ? 0 : 100);
}
"""


class InFolder(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))


class Draw(InFolder):
    def draw(self, count, seed):
        (self.root / "nodes").mkdir(exist_ok=True)
        (self.root / "nodes/a.cc").write_text(SOURCE, "utf-8")
        self.sources = draw.read_sources(self.root)
        return draw.draw(self.sources, draw.Parser(self.root, []), count, seed)

    def test_each_mutant_does_what_its_description_says(self):
        mutants = self.draw(100, 1)
        program, counters = self.root / "program", self.root / "counters"
        subprocess.run(
            [COMPILER, "-std=c++23", f"-I{draw.ROOT}", "-xc++", "-", "-o", program],
            check=True,
            input=draw.woven_copies(self.sources, mutants)["nodes/a.cc"].encode(),
        )
        counters.write_bytes(bytes(8 * (len(mutants) + 1)))
        self.assertEqual(subprocess.call(program, env={"MUTANT_COUNTERS": counters}), 33)
        reached = array.array("Q", counters.read_bytes())
        found = {
            "{line}: {change}".format(**draw.describe(mutant, self.sources[mutant.file])): (
                reached[mutant.number],
                subprocess.call(program, env={"MUTANT": str(mutant.number)}),
            )
            for mutant in mutants
        }
        self.assertEqual(
            found,
            {
                "7: negate `n >= 3`": (1, 13),
                "7: `n >= 3` becomes `n > 3`": (1, 13),
                "7: drop `return 30;`": (1, 13),
                "13: `i < 3` becomes `i <= 3`": (4, 34),
                "13: drop `sum += 1;`": (3, 10),
                "16: drop `sum *= 1;`": (1, 33),
                "18: negate `Lease()`": (1, 133),
            },
        )

    def test_the_number_of_the_draw_decides(self):
        self.assertEqual(self.draw(3, 1), self.draw(5, 1)[:3])
        self.assertNotEqual(self.draw(3, 1), self.draw(3, 2))


class ChosenRuns(Runs):
    """Each run takes a second. Only the scenario `near` reaches mutant 1."""

    def __init__(self, journal, verdicts):
        super().__init__(Path(), 2, journal)
        self.verdicts, self.simulated = verdicts, []

    def simulate(self, scenario, seed, mutant, folder):
        self.simulated.append((scenario, seed, mutant))
        return Run(
            scenario,
            seed,
            mutant,
            self.verdicts.get((seed, mutant), "pass"),
            "",
            "",
            1,
            [0, scenario == "near", 0],
        )


class Hunt(InFolder):
    def fate(self, verdicts, mutant=1):
        self.runs = ChosenRuns(self.root / "journal", verdicts)
        survey = [self.runs.get("far", 1), self.runs.get("near", 2), self.runs.get("near", 3)]
        return hunt.hunt(mutant, survey, self.runs, 4).fate

    def test_cpu_time_goes_to_the_runs_that_reach_the_site_and_then_to_new_seeds(self):
        self.assertEqual(self.fate({}), "survived")
        self.assertEqual(self.runs.simulated[3:], [("near", seed, 1) for seed in (2, 3, 4, 5)])

    def test_a_failure_kills(self):
        self.assertEqual(self.fate({(5, 1): "violation"}), "killed")

    def test_a_run_that_fails_without_the_mutant_kills_nothing(self):
        self.assertEqual(
            self.fate({(seed, mutant): "crash" for seed in (2, 4) for mutant in (0, 1)}), "survived"
        )

    def test_two_indeterminate_runs_do_not_kill(self):
        self.assertEqual(self.fate({(seed, 1): "indeterminate" for seed in (2, 3)}), "survived")

    def test_three_indeterminate_runs_kill(self):
        self.assertEqual(self.fate({(seed, 1): "indeterminate" for seed in (2, 3, 4)}), "killed")

    def test_a_site_that_no_run_reaches_is_not_hunted(self):
        self.assertEqual((self.fate({}, mutant=2), self.runs.simulated[3:]), ("never reached", []))

    def test_only_the_run_whose_line_was_cut_off_is_repeated(self):
        self.fate({})
        os.truncate(self.runs.journal, self.runs.journal.stat().st_size - 5)
        for expected in ([("near", 5, 1)], []):
            self.assertEqual((self.fate({}), self.runs.simulated), ("survived", expected))

    def test_the_report_counts_by_module_and_lists_survivors(self):
        mutants = [
            {"number": 1, "file": f"nodes/{name}/a.cc", "line": 7, "change": "drop `f();`"}
            for name in ("log", "ring", "ring/http")
        ]
        text = hunt.report(mutants, [hunt.Outcome(fate) for fate in hunt.FATES])
        self.assertIn("Survived:\n\n- nodes/ring/http/a.cc:7: drop `f();`", text)
        self.assertIn("| `nodes/ring` | 2 | 0 | 1 | 1 |\n| all | 3 | 1 | 1 | 1 |", text)


if __name__ == "__main__":
    unittest.main()
