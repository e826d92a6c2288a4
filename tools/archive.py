"""Makes the archive for any Linux: python3 -m tools.archive BUILD TOOLCHAIN OUT.

BUILD is a build of the preset `portable`, and TOOLCHAIN the folder of its conda packages.
"""

import dataclasses
import gzip
import json
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

PROGRAMS = ("plumbline", "plumbd", "plumbctl")
OWN_FILES = Path("packaging/archive")
# Their headers or static libraries are part of the programs.
COMPILED_IN = ("cli11", "libboost-headers", "libnghttp2-static", "nlohmann_json", "xxhash")
IN_CONSOLE = ("preact", "@preact/signals", "@preact/signals-core", "uplot")


@dataclasses.dataclass(frozen=True)
class Package:
    name: str
    version: str
    licence: str
    files: list[str]
    unpacked: Path  # in conda's cache


def output_of(*words: str | Path) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def read_packages(toolchain: Path) -> list[Package]:
    files = sorted(toolchain.glob("conda-meta/*.json"))
    records = (json.loads(file.read_bytes()) for file in files)
    return [Package(one["name"], one["version"], one.get("license", ""), one["files"],
                    Path(one["link"]["source"])) for one in records]


def install(build: Path, root: Path) -> None:
    for name in ("plumbline", "plumbd", "libraries"):
        output_of("cmake", "--install", build, "--prefix", root, "--strip", "--component", name)
    for unit in root.glob("lib/systemd/system/*.service"):
        unit.write_text(unit.read_text("utf-8").replace(str(root), "/usr/local"), "utf-8")


def keep_only_the_testbed(root: Path, toolchain: Path) -> None:
    """The other components need the headers of Boost, Protobuf and RocksDB. CMake's exported files
    look for those packages, so the archive has a file of its own."""
    package = root / "lib/cmake/plumbline"
    exported = "".join((package / f"{name}-release.cmake").read_text("utf-8")
                       for name in ("checker", "testbed"))
    for library in root.glob("lib/plumbline/*.a"):
        if f"/{library.name}" not in exported:
            library.unlink()
    for file in package.iterdir():
        if file.name != "plumblineConfigVersion.cmake":
            file.unlink()
    shutil.copy(OWN_FILES / "plumblineConfig.cmake", package)
    shutil.copytree(toolchain / "include/nlohmann", root / "include/plumbline/nlohmann")


def without_paths(library: bytes, toolchain: Path) -> bytes:
    """conda writes its folder into libraries. On another machine, OpenSSL must find that system's
    authorities, and must load no settings or code from a folder that any user could create."""
    folder = bytes(toolchain)

    def replace(found: re.Match[bytes]) -> bytes:
        text = found[0].replace(folder + b"/ssl/cert", b"/etc/ssl/cert")
        return text.replace(folder, b"/nonexistent").ljust(len(found[0]), b"\0")

    changed = re.sub(re.escape(folder) + b"[^\0]*", replace, library)
    assert len(changed) == len(library)
    return changed


def bundle_libraries(root: Path, toolchain: Path) -> set[str]:
    """Copies all that the programs load, except glibc. Returns their paths in the toolchain."""
    copied = set()
    waiting = [root / "bin" / name for name in PROGRAMS]
    while waiting:
        user = waiting.pop()
        for name in re.findall(r"NEEDED +(\S+)", output_of("objdump", "-p", user)):
            source, copy = toolchain / "lib" / name, root / "lib/plumbline" / name
            if not source.exists():
                if not any(toolchain.glob(f"*/sysroot/lib64/{name}")):
                    sys.exit(f"{user.name} needs {name}; add its package to tools/toolchain.txt")
            elif not copy.exists():
                copy.write_bytes(without_paths(source.read_bytes(), toolchain))
                output_of("strip", "--strip-unneeded", copy)
                copied.add(f"lib/{name}")
                waiting.append(copy)
    return copied


def copy_licences(package: Package, toolchain: Path, folder: Path) -> None:
    if not package.unpacked.exists():
        sys.exit(f"conda's cache no longer has the licence of {package.name}; "
                 f"remove {toolchain}, and repeat the command")
    if (package.unpacked / "info/licenses").exists():
        shutil.copytree(package.unpacked / "info/licenses", folder)
    for name in package.files:
        if name.startswith("share/licenses/"):
            folder.mkdir(exist_ok=True)
            shutil.copy(toolchain / name, folder)


def add_documents(root: Path, build: Path, toolchain: Path, libraries: set[str]) -> None:
    documents = root / "share/doc/plumbline"
    licences = documents / "licenses"
    shutil.copytree(OWN_FILES / "licenses", licences)
    for name in ("LICENSE", "CHANGELOG.md"):
        shutil.copy(name, documents)
    with open(licences / "README.txt", "a", encoding="utf-8") as index:
        for package in read_packages(toolchain):
            if package.name in COMPILED_IN or libraries.intersection(package.files):
                copy_licences(package, toolchain, licences / package.name)
                print(f"{package.name} {package.version}: {package.licence}", file=index)
    for name in IN_CONSOLE:
        shutil.copy(build / "real/console/page/node_modules" / name / "LICENSE",
                    licences / (name.lstrip("@").replace("/", "-") + ".txt"))


def pack(root: Path, name: str, target: Path) -> None:
    """Owners, permissions and times do not depend on who packs it, or when."""
    committed = int(output_of("git", "log", "-1", "--format=%ct"))

    def normalise(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid = member.gid = 0
        member.uname = member.gname = "root"
        member.mode = 0o755 if member.mode & 0o100 else 0o644
        member.mtime = committed
        return member

    with gzip.GzipFile(target, "wb", compresslevel=6, mtime=committed) as compressed:
        with tarfile.TarFile(fileobj=compressed, mode="w") as archive:
            archive.add(root, name, filter=normalise)


def main(build: Path, toolchain: Path, out: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder, "root")
        install(build, root)
        keep_only_the_testbed(root, toolchain)
        add_documents(root, build, toolchain, bundle_libraries(root, toolchain))
        version = output_of(root / "bin/plumbd", "--version").split()[1]
        name = f"plumbline-{version}-linux-{platform.machine()}"
        packed = Path(folder, f"{name}.tar.gz")
        pack(root, name, packed)
        out.mkdir(parents=True, exist_ok=True)
        shutil.move(packed, out / packed.name)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
