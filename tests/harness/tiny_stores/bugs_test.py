"""`sim --server` finds the classic bugs of storage, and blames no correct store:
bugs_test.py PROGRAMS TINY_STORE [CLASS].

Each wrong store is an engine of engines.cc with one switch. Without it, the engine is correct."""

from runs import Case, main_with_store
from support import ROOT

SEEDS = 10
# The default faults find these.
BUGS = {
    "log": ("no-sync", "answers-first", "trusts-size", "sync-file-range", "o-direct",
            "ignores-failed-sync", "repeats-failed-sync", "recovers-from-cache",
            "ignores-short-write", "ignores-enospc"),
    "refusing-log": ("stays-read-only",),
    "synchronous-log": ("syncs-only-commit",),
    "group-log": ("joins-running-sync",),
    "versioned-log": ("orders-by-wall-clock",),
    "removed-journal": ("unsynced-unlink",),
    "emptied-journal": ("unsynced-truncate",),
    "small-log": ("creates-in-place", "recovers-in-place", "refuses-torn-record"),
    "snapshot": ("renames-unsynced-file", "unsynced-rename", "truncates-in-place",
                 "overwrites-in-place"),
    "files": ("links-unsynced-file",),
    "mapped": ("syncs-wrong-range",),
}
FURTHER_BUGS = (("names", "unsynced-create", "--file-system=posix"),
                ("files", "no-checksum", "--faults=bit-rot"))
WRONG = [*((engine, bug) for engine, bugs in BUGS.items() for bug in bugs), *FURTHER_BUGS]
CORRECT = [*((engine,) for engine in BUGS), ("names",),
           *((engine, option) for engine, _, option in FURTHER_BUGS)]


class Table(Case):
    def check_wrong_stores(self, stores):
        for engine, bug, *options in stores:
            with self.subTest(bug):
                results = self.sim(engine, *options, bug=bug, seeds=SEEDS)
                last = results[-1]
                print(f"{bug:24} seed {len(results):2}  {last['verdict']}: {last['sentence'][:70]}")
                self.assertIn(last["verdict"], ("violation", "liveness", "crash"))

    def check_correct_stores(self, seeds, first):
        """`first` gives the first seed for the number of a store."""
        for number, (engine, *options) in enumerate(CORRECT):
            with self.subTest(engine, options=options):
                low = first(number)
                results = self.sim(engine, *options, seeds=f"{low}..{low + seeds - 1}")
                self.assertEqual([one["verdict"] for one in results], ["pass"] * seeds, self.output)


class Short(Table):
    def test_one_bug_of_each_engine_is_found(self):
        self.check_wrong_stores((engine, bugs[0]) for engine, bugs in BUGS.items())

    def test_each_correct_store_passes_a_seed(self):
        self.check_correct_stores(1, lambda number: 1 + number)

    def test_the_manual_has_the_number(self):
        page = (ROOT / "docs/testing/any-server.md").read_text("utf-8")
        count = sum(map(len, BUGS.values()))
        self.assertIn(f"find {count} of {count} ", page)


class Long(Table):
    def test_each_bug_is_found(self):
        self.check_wrong_stores(WRONG)

    def test_no_correct_store_fails(self):
        self.check_correct_stores(SEEDS, lambda _: 1)


if __name__ == "__main__":
    main_with_store()
