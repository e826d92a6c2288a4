"""Files and variables as people save them: typed_files_test.py PROGRAMS."""

import shutil
import unittest

from support import ROOT, ask_http, main
from support.growing_store import SECRET, Store


def variants(*lines):
    for mark, end, last in (("", "\n", ""), ("\ufeff", "\r\n", "\r\n  \r\n"), ("", " \r", "\r")):
        yield (mark + end.join(lines) + last).encode()
    yield "\r\n".join(lines).encode("utf-16")


class TypedFiles(unittest.TestCase):
    def each(self, store, name, lines, refuse):
        """Writes each variant. `refuse` returns what the program prints for one in UTF-32."""
        (store.path / name).write_text("\n".join(lines), "utf-32")
        self.assertIn("is neither UTF-8 nor UTF-16; save it as UTF-8", refuse())
        for content in variants(*lines):
            (store.path / name).write_bytes(content)
            yield content

    def test_peers(self):
        with Store("map") as store:
            store.found()
            port = store.peer(1).split(":")[1]
            for _ in self.each(store, "peers", ["# ours", f" 1 = LocalHost:{port}\t# moved"],
                               lambda: store.launch(1, "--peers-file=peers").await_exit(2)):
                store.found("--peers-file=peers")
                self.assertEqual(store.json("members")[1]["members"][0]["peer_address"],
                                 f"localhost:{port}")

    def test_members(self):
        with Store("ring") as store:
            flags = ("--node=1", "--members-file=members")
            for _ in self.each(store, "members", ["# ours", f"1 = {store.peer(1)}\tFirst  2"],
                               lambda: store.launch(1, *flags).await_exit(2)):
                store.launch(1, *flags).await_ready()
                member, = store.await_members(1).json("members")[1]["members"]
                self.assertEqual((member["name"], member["weight"]), ("First", 2))

    def test_token_and_variable(self):
        with Store("controller") as store:
            store.environment["PLUMBLINE_NODE"] = "1\r"
            for _ in self.each(store, "secret", ["", f" {SECRET}"],
                               lambda: store.launch(1).await_exit(2)):
                store.found().do("put", "color", "blue")

    def test_imports(self):
        with Store("controller") as store:
            store.found().do("put", "--hex", "61", "00ff", "--ttl=900")
            exported = store.do("export")
            listed = ask_http(store.address(1), "GET", "/v1/kv/app?details=1", None,
                              {"Authorization": f"Bearer {SECRET}"})[1].decode()
            for lines in (["", exported.strip()], ["[", listed.strip()[1:]]):
                for _ in self.each(store, "keys", lines,
                                   lambda: store.ctl("import", "-n", "a", "keys",
                                                     text=True).stderr):
                    store.do("delete", "a")
                    store.do("import", "keys")
                    self.assertEqual(store.do("export"), exported)

    def test_manifest(self):
        with Store("map") as place:
            shutil.copy(ROOT / "docs/examples/stale-read.jsonl", place.path / "a b.jsonl")
            check = (place.programs / "plumbline", "check", "--manifest=table")
            for content in self.each(place, "table", ['File\t"EXPECT"', '"a b.jsonl" \tInvalid'],
                                     lambda: place.run(*check, text=True).stderr):
                checked = place.run(*check, text=True)
                self.assertEqual(checked.returncode, 0, (content, checked))
                self.assertIn("a b.jsonl", checked.stdout)


if __name__ == "__main__":
    main("programs")
