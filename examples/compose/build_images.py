#!/usr/bin/python3
"""Builds the example's images from the Debian packages that are installed, without an engine.

The same versions of the packages give the same bytes, for any user on any machine.
"""

import argparse
import dataclasses
import hashlib
import io
import json
import marshal
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
TIME = 1_600_000_000  # of each file
PYTHON = "/usr/bin/python3"
PATH = "/usr/local/bin:/usr/sbin:/usr/bin"
TOOLS = ["dash", "coreutils", "findutils", "grep", "sed"]
MERGED = ("bin", "sbin", "lib", "lib64")  # links to the folders in /usr
# Other packages depend on these only to install themselves, or for features that stay off.
PACKAGES_LEFT_OUT = re.compile(
    r"adduser|debconf.*|debianutils|dpkg|init-system-helpers|libllvm.*|locales.*|lsb-base"
    r"|media-types|postgresql(-client)?-common|sensible-utils|ssl-cert|sysvinit-utils")
# A machine may have changed or left out the first kinds.
FILES_LEFT_OUT = re.compile(
    r"(etc|var|usr/share/(doc|info|lintian|locale|man|zoneinfo/(posix|right)))(/.*)?"
    r"|.*/(bitcode|gconv|systemd|__pycache__)/.*|.*/llvmjit.*|.*\.a")

# It runs in the Python of the images, and loads no module that could change what is interned.
COMPILE = """
import marshal, sys, _frozen_importlib_external as loader
sources = marshal.loads(sys.stdin.buffer.read())
codes = [marshal.dumps(compile(text, path, "exec", dont_inherit=True)) for path, text in sources]
sys.stdout.buffer.write(marshal.dumps((sys.implementation.cache_tag, loader.MAGIC_NUMBER, codes)))
"""


@dataclasses.dataclass
class Entry:
    kind: bytes
    mode: int
    data: bytes = b""  # or the target of a link
    owner: int = 0


@dataclasses.dataclass
class Recipe:
    packages: list[str]
    config: dict[str, object]  # as in the configuration of an OCI image
    users: dict[str, int] = dataclasses.field(default_factory=dict)
    # The owner of each. The first folder of a user is its home.
    folders: dict[str, str] = dataclasses.field(default_factory=dict)
    files: dict[str, Path] = dataclasses.field(default_factory=dict)  # also folders


def query(*words: str) -> str:
    try:
        return subprocess.run(["dpkg-query", *words], check=True, stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "LC_ALL": "C"}).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"cannot ask for packages: {error}; run this on Debian or Ubuntu")


def installed_packages() -> dict[str, tuple[str, list[list[str]]]]:
    """The version of each, and its dependencies with their alternatives."""
    fields = "${db:Status-Status}\t${Architecture}\t${Package}\t${Version}\t"
    packages = {}
    for line in query("-Wf", fields + "${Pre-Depends},${Depends}\n").splitlines():
        status, architecture, name, version, needs = line.split("\t")
        if status == "installed" and architecture in ("amd64", "all"):
            packages[name] = (version, [re.findall(r"(?:^|\|)\s*([^\s:(|]+)", need)
                                        for need in needs.split(",") if need])
    return packages


def with_dependencies(names: list[str],
                      left_out: re.Pattern[str] = PACKAGES_LEFT_OUT) -> dict[str, str]:
    """Returns the version of each package."""
    installed = installed_packages()
    if missing := [name for name in names if name not in installed]:
        sys.exit(f"a package is missing; run: sudo apt-get install {' '.join(missing)}")
    chosen: dict[str, str] = {}
    needs = [[name] for name in names]
    while needs:
        needs.sort(key=len)  # a plain dependency may settle a choice
        choices = needs.pop(0)
        if any(name in chosen or left_out.fullmatch(name) for name in choices):
            continue
        for name in [name for name in choices if name in installed][:1]:
            chosen[name] = installed[name][0]
            needs += installed[name][1]
    return dict(sorted(chosen.items()))


def entry_of(file: Path) -> Entry:
    if file.is_symlink():
        return Entry(tarfile.SYMTYPE, 0o777, os.readlink(bytes(file)))
    return Entry(tarfile.REGTYPE, 0o755 if file.stat().st_mode & 0o100 else 0o644,
                 file.read_bytes())


def files_of_packages(packages: list[str]) -> dict[str, Entry]:
    entries = {name: Entry(tarfile.SYMTYPE, 0o777, f"usr/{name}".encode()) for name in MERGED}
    listed = query("-Wf", "${binary:Package} ${Architecture}\n", *packages).splitlines()
    native = [line.split()[0] for line in listed if line.endswith((" amd64", " all"))]
    for line in query("-L", *native).splitlines():
        file = Path(line)
        if not file.is_absolute() or len(file.parts) < 3:
            continue
        name = ("usr" + line) if file.parts[1] in MERGED else line[1:]
        if not FILES_LEFT_OUT.fullmatch(name) and (file.is_symlink() or not file.is_dir()):
            entries[name] = entry_of(file)
    # On this machine, ldconfig may have turned a link to a later library of no package.
    for name in entries:
        if (found := re.fullmatch(r"(.*\.so\.\d+)(\.\d+)+", name)) and found[1] in entries:
            entries[found[1]] = Entry(tarfile.SYMTYPE, 0o777, Path(name).name.encode())
    return entries


def accounts(recipe: Recipe) -> dict[str, Entry]:
    users = {"root": 0, **recipe.users}
    homes = {user: "/" + folder for folder, user in reversed(recipe.folders.items())}
    texts = {"etc/passwd": "".join(f"{name}:x:{number}:{number}::{homes.get(name, '/')}:/bin/sh\n"
                                   for name, number in users.items()),
             "etc/group": "".join(f"{name}:x:{number}:\n" for name, number in users.items())}
    return {name: Entry(tarfile.REGTYPE, 0o644, text.encode()) for name, text in texts.items()}


def compiled_python(entries: dict[str, Entry]) -> dict[str, Entry]:
    """Without these caches, each start of Python would compile its modules."""
    sources = [("/" + name, entry.data) for name, entry in sorted(entries.items())
               if name.endswith(".py") and entry.kind == tarfile.REGTYPE]
    run = subprocess.run([PYTHON, "-SBc", COMPILE], input=marshal.dumps(sources, 2), check=False,
                         stdout=subprocess.PIPE, env={"PYTHONHASHSEED": "0"})
    if run.returncode != 0:
        sys.exit("cannot compile the files of Python; correct the error above")
    tag, magic, codes = marshal.loads(run.stdout)
    caches = {}
    for (path, text), code in zip(sources, codes):
        head = magic + b"".join(number.to_bytes(4, "little") for number in (0, TIME, len(text)))
        folder, _, name = path[1:].rpartition("/")
        caches[f"{folder}/__pycache__/{name[:-3]}.{tag}.pyc"] = Entry(
            tarfile.REGTYPE, 0o644, head + code)
    return caches


def files_of(recipe: Recipe, packages: list[str]) -> dict[str, Entry]:
    entries = files_of_packages(packages) | accounts(recipe)
    for name, source in recipe.files.items():
        for file in [source, *source.rglob("*")]:
            if file.is_file() and "__pycache__" not in file.parts:
                entries[str(name / file.relative_to(source))] = entry_of(file)
    if PYTHON[1:] in entries:
        entries |= compiled_python(entries)
    entries["tmp"] = Entry(tarfile.DIRTYPE, 0o1777)
    entries["run"] = Entry(tarfile.DIRTYPE, 0o755)
    entries["var/run"] = Entry(tarfile.SYMTYPE, 0o777, b"../run")
    for name, user in recipe.folders.items():
        entries[name] = Entry(tarfile.DIRTYPE, 0o700, owner=recipe.users[user])
    for name in list(entries):
        for parent in Path(name).parents[:-1]:
            entries.setdefault(str(parent), Entry(tarfile.DIRTYPE, 0o755))
    return entries


def pack(entries: dict[str, Entry]) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.GNU_FORMAT, encoding="utf-8") as tar:
        for name, entry in sorted(entries.items()):
            info = tarfile.TarInfo(name)
            info.type, info.mode, info.mtime = entry.kind, entry.mode, TIME
            info.uid = info.gid = entry.owner
            if entry.kind == tarfile.SYMTYPE:
                info.linkname = entry.data.decode()
            else:
                info.size = len(entry.data)
            tar.addfile(info, io.BytesIO(entry.data))
    return out.getvalue()


def build(name: str, recipe: Recipe, folder: Path) -> str:
    """Writes NAME.tar as `docker save` does, and returns the digest of the image."""
    versions = with_dependencies(recipe.packages)
    layer = pack(files_of(recipe, list(versions)))
    layer_digest = hashlib.sha256(layer).hexdigest()
    labels = {"packages": " ".join(f"{one}={version}" for one, version in versions.items())}
    config = json.dumps({"architecture": "amd64", "os": "linux",
                         "config": {"Env": ["PATH=" + PATH], "Labels": labels, **recipe.config},
                         "rootfs": {"type": "layers", "diff_ids": ["sha256:" + layer_digest]}})
    digest = hashlib.sha256(config.encode()).hexdigest()
    manifest = [{"Config": f"{digest}.json", "RepoTags": [f"{name}:latest"],
                 "Layers": [f"{layer_digest}/layer.tar"]}]
    members = {f"{digest}.json": config.encode(), f"{layer_digest}/layer.tar": layer,
               "manifest.json": json.dumps(manifest).encode()}
    folder.mkdir(parents=True, exist_ok=True)
    unfinished = folder / f"{name}.{os.getpid()}.part"
    unfinished.write_bytes(
        pack({path: Entry(tarfile.REGTYPE, 0o644, data) for path, data in members.items()}))
    unfinished.replace(folder / f"{name}.tar")
    return "sha256:" + digest


def postgres_recipe() -> Recipe:
    versions = [int(name[len("postgresql-"):]) for name in installed_packages()
                if re.fullmatch(r"postgresql-\d+", name)]
    if not versions:
        sys.exit("a package is missing; run: sudo apt-get install postgresql")
    data = "var/lib/postgresql/data"
    return Recipe(
        packages=[*TOOLS, f"postgresql-{max(versions)}"],
        config={"Entrypoint": ["entrypoint"], "Cmd": ["postgres"], "User": "postgres",
                "StopSignal": "SIGINT",
                "Env": [f"PATH={PATH}:/usr/lib/postgresql/{max(versions)}/bin", "TZ=UTC",
                        f"PGDATA=/{data}"]},
        users={"postgres": 999},
        folders=dict.fromkeys(["var/lib/postgresql", data, "run/postgresql"], "postgres"),
        files={"usr/local/bin/entrypoint": HERE / "postgres_entrypoint.sh"})


def redis_recipe() -> Recipe:
    return Recipe(
        packages=[*TOOLS, "redis-server"],
        config={"Cmd": ["redis-server", "--protected-mode", "no"], "User": "redis",
                "WorkingDir": "/data"},
        users={"redis": 999}, folders={"data": "redis"})


def app_recipe() -> Recipe:
    return Recipe(
        packages=[*TOOLS, "python3", "python3-psycopg2", "python3-redis"],
        config={"Cmd": ["python3", "app.py"], "WorkingDir": "/app"},
        files={"app": HERE / "app"})


def tests_recipe() -> Recipe:
    return Recipe(
        packages=[*TOOLS, "python3"],
        config={"Cmd": ["sleep", "infinity"]},
        files={"opt/antithesis/test/v1": HERE / "tests"})


RECIPES = {"payments-db": postgres_recipe, "payments-cache": redis_recipe,
           "payments-app": app_recipe, "payments-tests": tests_recipe}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="default: " + " ".join(RECIPES))
    parser.add_argument("--out", type=Path, default=HERE / "images", help="folder for NAME.tar")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - set(RECIPES):
        parser.error(f"there is no recipe for {min(unknown)}; choose from {', '.join(RECIPES)}")
    for name in arguments.names or RECIPES:
        digest = build(name, RECIPES[name](), arguments.out)
        print(os.path.relpath(arguments.out / f"{name}.tar"), digest)


if __name__ == "__main__":
    main()
