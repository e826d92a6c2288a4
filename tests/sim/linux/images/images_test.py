"""usage: images_test.py OPEN_IMAGE

Opens archives and layouts, also damaged ones.
"""

import bz2
import concurrent.futures
import gzip
import json
import lzma
import os
import pathlib
import subprocess
import tarfile
import tempfile
import unittest

from support.images import (Layout, Store, configuration, entry, folder, hard_link, saved, sha256,
                            symlink, tar)
from support.program import given, main
from support.waiting import SECONDS_MAX

HELLO = tar(entry("hello", b"hello"))
OTHER = tar(entry("other", b"other"))


class Opening(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("images", "bin"):
            (self.folder / name).mkdir()
        self.cache = self.folder / "cache"

    def put(self, name, data):
        (self.folder / name).write_bytes(data)
        return name

    def attempt(self, reference):
        variables = {"XDG_CACHE_HOME": str(self.cache), "PATH": str(self.folder / "bin")}
        return subprocess.run([given.open_image, reference, self.folder], env=variables, text=True,
                              capture_output=True, check=False, timeout=SECONDS_MAX, umask=0o077)

    def open(self, reference):
        run = self.attempt(reference)
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        return json.loads(run.stdout)

    def files(self, reference):
        """The bytes of each file, and the target of each link."""
        root = pathlib.Path(self.open(reference)["folder"], "root")
        return {str(path.relative_to(root)): os.readlink(path) if path.is_symlink() else
                path.read_bytes() if path.is_file() else None for path in root.rglob("*")}

    def unpacked(self, *layers):
        return self.files(self.put("one.tar", saved(layers)))

    def assert_refused(self, reference, *words):
        run = self.attempt(reference)
        self.assertEqual(run.returncode, 1, run.stdout)
        for word in (reference, *words):
            self.assertIn(word, run.stderr)
        self.assertEqual([path for path in self.cache.glob("*/*/*") if path.is_dir()], [])


class Forms(Opening):
    def test_the_configuration_is_read(self):
        config = {"Entrypoint": ["/e"], "Cmd": None, "Env": ["A=b"], "User": "u:g",
                  "WorkingDir": "/w", "StopSignal": "SIGINT",
                  "Volumes": {"/var/db/": {}, "data": {}, "/var//db": None},
                  "Healthcheck": {"Test": ["CMD", "x"], "Interval": 5, "Retries": 3}}
        image = self.open(self.put("one.tar", saved([HELLO], **config)))
        digest = sha256(configuration([HELLO], **config))
        self.assertEqual(image, {
            "digest": "sha256:" + digest, "folder": f"{self.cache}/plumbline/images-1/{digest}",
            "start": [["/e"], [], ["A=b"]], "user": "u:g", "working_folder": "/w",
            "stop_signal": "SIGINT", "health_check": [["CMD", "x"], 5, 0, 0, 3],
            "volumes": ["/data", "/var/db"]})

    def test_an_archive_may_be_compressed_and_repeat_a_layer(self):
        for module in (gzip, lzma, bz2):
            data = saved([HELLO, b"", bytes(1024), OTHER, HELLO], User=module.__name__)
            self.assertEqual(self.files(self.put("one.tar.z", module.compress(data))),
                             {"hello": b"hello", "other": b"other"})

    def test_an_index_gives_the_image_of_this_platform(self):
        layout = Layout()
        layout.tag(layout.index(layout.image([OTHER], architecture="arm64"), layout.image([HELLO]),
                                {"digest": "sha256:" + sha256(b"absent")}), "16")
        layout.write(self.folder / "images/db")
        for reference in ("images/db", "db:16", self.put("oci.tar", layout.archive())):
            self.cache /= "new"
            self.assertEqual(self.files(reference), {"hello": b"hello"})

    def test_the_new_form_of_docker_has_both_lists(self):
        layout = Layout()
        manifest = layout.image([HELLO])
        layout.tag(manifest, "default.example/library/db:1", "io.containerd.image.name")
        paths = ["blobs/sha256/" + sha256(data)
                 for data in (configuration([HELLO]), gzip.compress(HELLO, mtime=0))]
        layout.files["manifest.json"] = json.dumps(
            [{"Config": paths[0], "RepoTags": None, "Layers": paths[1:]}]).encode()
        for reference in (self.put("a.tar", layout.archive()), "db:1", "db@" + manifest["digest"]):
            self.assertEqual(self.files(reference), {"hello": b"hello"})

    def test_many_processes_unpack_at_once(self):
        self.put("one.tar", saved([tar(*(entry(f"d/{n}", b"x") for n in range(300)))]))
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual({len(files) for files in pool.map(self.files, ["one.tar"] * 6)}, {301})

    def test_a_second_open_reads_no_layer(self):
        layout = Layout()
        layout.tag(layout.image([HELLO]), "1")
        layout.write(self.folder / "db")
        first = self.open("db")
        (self.folder / "db/blobs/sha256" / sha256(gzip.compress(HELLO, mtime=0))).unlink()
        self.assertEqual(self.open("db"), first)


class Layers(Opening):
    def test_whiteouts_remove_only_what_lower_layers_have(self):
        lower = tar(entry("a/old"), entry("a/b/old"), entry("c/d/e"), entry("c-d"), entry("f"))
        upper = tar(entry("a/b/new"), entry("a/.wh..wh..opq"), entry(".wh.c"), entry("f", b"new"),
                    entry(".wh.f"), entry(".wh.missing"), entry("a/.wh..."))
        self.assertEqual(self.unpacked(lower, upper),
                         {"a": None, "a/b": None, "a/b/new": b"", "c-d": b"", "f": b"new"})

    def test_an_entry_replaces_one_of_another_type(self):
        lower = tar(entry("a/x"), entry("b"), symlink("c", "d"), entry("d/x"))
        upper = tar(entry("a", b"1"), folder("b"), folder("c"), folder("d"))
        self.assertEqual(self.unpacked(lower, upper),
                         {"a": b"1", "b": None, "c": None, "d": None, "d/x": b""})

    def test_a_hard_link_keeps_the_bytes_of_a_replaced_file(self):
        lower = tar(entry("a", b"old"), hard_link("b", "a"), entry("grüß\n", b"!"))
        upper = tar(hard_link("c", "./a"), entry("a", b"new"), entry("null", kind=tarfile.CHRTYPE))
        self.assertEqual(self.unpacked(lower, upper),
                         {"a": b"new", "b": b"old", "c": b"old", "grüß\n": b"!"})

    def test_links_lead_to_places_in_the_image(self):
        outside = self.folder / "bin"
        files = self.unpacked(tar(symlink("abs", str(outside)), symlink("up", "../../../..")),
                              tar(entry("abs/x", b"1"), entry("up/y", b"2"), entry("/z", b"3")))
        self.assertEqual((files[str(outside / "x")[1:]], files["y"], files["z"]),
                         (b"1", b"2", b"3"))
        self.assertEqual(list(outside.iterdir()), [])

    def test_only_the_table_has_owners_and_special_modes(self):
        layer = tar(folder("d", 0, uid=7, gid=8), entry("d/su", mode=0o4711, mtime=5))
        cached = pathlib.Path(self.open(self.put("one.tar", saved([layer])))["folder"])
        self.assertEqual([(cached / "root" / name).stat().st_mode for name in ("d", "d/su")],
                         [0o40755, 0o100755])
        self.assertEqual((cached / "files").read_text().split("\0")[1:3],
                         [f"{0o40000} 7 8 {16 * 10**17} 2 /d",
                          f"{0o104711} 0 0 {5 * 10**9} 3 /d/su"])


class Refusals(Opening):
    def test_entries_without_a_place_are_named(self):
        secret = self.folder / self.put("private", b"x")
        for word, layer in (("../x", tar(entry("../x"))),
                            (str(secret), tar(hard_link("a", str(secret)))),
                            ("/a", tar(symlink("a", "a"), entry("a/b"))),
                            ("/a", tar(entry("a"), entry("a/b"))),
                            ("root", tar(entry(".")))):
            self.assert_refused(self.put("one.tar", saved([layer])), word)

    def test_damage_is_named(self):
        whole = saved([tar(entry("a", b"content" * 9000))], User="someone")
        for data, word in ((whole.replace(b"content", b"contend", 1), "0/layer.tar"),
                           (whole.replace(b"someone", b"anybody"), "does not have its digest"),
                           (whole.replace(b'"Layers": [', b'"Layers": {'), "damaged"),
                           (whole[:30000], "damaged"),
                           (gzip.compress(whole)[:200], "damaged"),
                           (b"text", "damaged"),
                           (b"", "manifest.json"),
                           (HELLO, "manifest.json")):
            self.assert_refused(self.put("one.tar", data), word, "save it again")

    def test_another_architecture_is_named(self):
        self.put("one.tar", saved([HELLO], architecture="arm64"))
        self.assert_refused("one", "one.tar", "linux/arm64", "--platform linux/amd64")

    def test_a_missing_image_has_its_command(self):
        self.put("images/broken.tar", b"text")
        self.assert_refused("my/db:16", "broken.tar",
                            f"docker save -o {self.folder}/images/my-db-16.tar my/db:16")
        self.assert_refused("./none.tar", "no such file")

    def test_a_cache_that_cannot_be_made_is_named(self):
        self.put("cache", b"")
        self.assert_refused(self.put("one.tar", saved([HELLO])), "XDG_CACHE_HOME")


class Names(Opening):
    def test_a_name_has_several_spellings(self):
        self.put("images/a.tar", saved([HELLO], ["db:latest", "localhost/app:2"]))
        self.put("b.tar", saved([OTHER], ["db:16", "one.example:5000/team/app:2"]))
        (self.folder / "db").mkdir()
        for name in ("db", "library/db", "default.example/library/db:latest", "app:2"):
            self.assertEqual(list(self.files(name)), ["hello"])
        for name in ("db:16", "one.example:5000/team/app:2"):
            self.assertEqual(list(self.files(name)), ["other"])
        self.assertEqual(self.attempt("two.example/team/app:2").returncode, 1)

    def test_a_changed_archive_is_read_again(self):
        self.assertEqual([list(self.unpacked(layer)) for layer in (HELLO, OTHER)],
                         [["hello"], ["other"]])

    def test_two_images_of_one_name_are_refused(self):
        self.put("a.tar", saved([HELLO]))
        self.put("b.tar", saved([OTHER]))
        self.assert_refused("one", "a.tar", "b.tar")

    def test_an_engine_saves_an_image_once(self):
        archive, log = self.folder / self.put("kept", saved([HELLO])), self.folder / "log"
        for name, body in (("docker", "exit 1"), ("podman", f"""echo "$*" >>{log}
                           if [ "$1" = save ]; then /bin/cat {archive}; else echo id; fi""")):
            self.put("bin/" + name, f"#!/bin/sh\n{body}\n".encode())
            (self.folder / "bin" / name).chmod(0o755)
        self.assertEqual([self.files("db:16"), self.files("db:16")], [{"hello": b"hello"}] * 2)
        inspect = "image inspect --format {{.Id}} db:16"
        self.assertEqual(log.read_text().splitlines(), [inspect, "save db:16", inspect])


class Stores(Opening):
    ARM = tar(entry("arm"))

    def test_the_platform_decides_before_the_spelling_of_the_name(self):
        store = Store()
        arm = store.for_platform([self.ARM], "arm64")
        index = store.index(arm, store.for_platform([OTHER], variant="v3"),
                            store.for_platform([HELLO]))
        self.put("a.tar", store.save("app:latest", index, arm).archive())
        self.put("b.tar", saved([self.ARM], ["app:latest"], architecture="arm64"))
        for reference in ("app", "a.tar", "app:1@" + index["digest"]):
            self.assertEqual(list(self.files(reference)), ["hello"])

    def test_only_the_chosen_image_must_be_complete(self):
        store = Store()
        arm = store.for_platform([self.ARM], "arm64", is_complete=False)
        note = store.blob(json.dumps({"config": store.blob(b"no JSON"), "layers": []}).encode())
        store.save("app:latest", store.index(arm, note, store.for_platform([HELLO])), arm)
        store.save("half:1", store.for_platform([OTHER], is_complete=False))
        self.put("a.tar", store.archive())
        self.assert_refused("half:1", "a.tar", "is missing", "--platform linux/amd64")
        for reference in ("app", "a.tar"):
            self.assertEqual(list(self.files(reference)), ["hello"])

    def test_manifest_json_has_the_right_layers(self):
        store = Store()
        whole = store.image([HELLO])
        empty = store.blob(json.dumps({**store.document(whole), "layers": []}).encode())
        self.put("a.tar", store.save("app:1", empty, whole).archive())
        self.assertEqual(list(self.files("default.example/library/app:1")), ["hello"])

    def test_the_advice_for_a_digest_helps_with_the_classic_store(self):
        name, store = "db:16@sha256:" + sha256(b"of the registry"), Store()
        archive = store.save(None, None, store.image([HELLO])).archive()
        self.put("images/db.tar", archive)
        advice = self.attempt(name).stderr.split("`")[1].split()
        self.assertEqual(advice[:3] + advice[4:], ["docker", "save", "-o", name])
        self.put(advice[3], archive)
        self.assertEqual(list(self.files(name)), ["hello"])
        self.assertEqual(self.attempt("db:16@sha256:" + sha256(b"another")).returncode, 1)

    def test_an_engine_saves_only_the_latest_image_for_a_name_without_a_tag(self):
        store = Store()
        self.put("one", store.save("db:latest", store.image([HELLO])).archive())
        self.put("all", store.save("db:7", store.image([OTHER])).archive())
        self.put("bin/docker", f"""#!/bin/sh\ncd {self.folder}; case $* in
                 "save db") /bin/cat all;; "save db:latest" | "save {12 * "a"}") /bin/cat one;;
                 save*) exit 1;; *) echo "$5";; esac""".encode())
        (self.folder / "bin/docker").chmod(0o755)
        for name in ("db", 12 * "a"):
            self.assertEqual(list(self.files(name)), ["hello"])


class Limits(Opening):
    @staticmethod
    def header(name, size):
        return entry(name, size=size)[0].tobuf(tarfile.GNU_FORMAT)

    def test_the_search_for_a_name_leaves_a_backup_early(self):
        # Its second half is missing, so a reader that goes on finds it damaged.
        logs = tar(*(entry(f"logs/{n}.json", b"[]\n" * 2**18) for n in range(20)))
        self.put("logs.tar.gz", gzip.compress(logs[:len(logs) // 2], 1))
        self.assert_refused("db", "logs.tar.gz: it has more than 4 MiB of other files")
        self.assert_refused("logs.tar.gz", "is damaged")
        self.put("images/db.tar", saved([HELLO], ["db:latest"]))
        self.assertEqual(list(self.files("db")), ["hello"])

    def test_an_image_with_other_files_opens_by_its_path(self):
        self.put("db.tar", tar(entry("notes", b"x" * 2**23))[:512 + 2**23]
                 + saved([HELLO], ["db:latest"]))
        self.assert_refused("db", "if it is an image, give its path")
        self.assertEqual(list(self.files("db.tar")), ["hello"])

    def test_the_documents_of_an_archive_have_a_limit(self):
        text = b"[" + b" " * (2**22 - 2) + b"]"
        self.put("many.tar", tar(*(entry(f"{n:064}", text) for n in range(17))))
        self.assert_refused("many.tar", "more than 64 MiB of JSON")
        self.assert_refused("db", "many.tar", "more than 64 MiB of JSON")

    def test_all_layers_together_have_a_limit(self):
        almost = self.header("zeros", 2**36 - 2)
        self.assert_refused(self.put("one.tar", saved([almost])), "is damaged")
        self.assert_refused(self.put("one.tar", saved([HELLO, almost])),
                            "1/layer.tar: it unpacks to more than 64 GiB; use a smaller image")


main("open_image")
