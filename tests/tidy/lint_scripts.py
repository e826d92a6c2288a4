"""flake8 and shellcheck for the scripts that unlinted_scripts.txt does not list, and mypy for those
of them in tools/: lint_scripts.py [ROOT].
"""

import pathlib
import re
import subprocess
import sys

import tree

UNLINTED = "tests/tidy/unlinted_scripts.txt"


def written_in(root, paths, suffix, interpreter):
    def matches(file):
        if file.suffix:
            return file.suffix == suffix
        return re.match(rf"#!.*\b{interpreter}\b", tree.read(file))

    return [path for path in paths if matches(root / path)]


def main(root):
    old = set(tree.read(root / UNLINTED).splitlines())
    new = [path for path in tree.listed(root) if path not in old]
    python = written_in(root, new, ".py", "python3")
    checks = [
        ([sys.executable, "-m", "flake8", "--max-line-length=100"], python),
        ([sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "--no-error-summary",
          "--explicit-package-bases", "--scripts-are-modules", "--cache-dir=build/mypy"],
         [path for path in python if path.startswith("tools/")]),
        (["shellcheck", "--external-sources"], written_in(root, new, ".sh", "(?:ba)?sh")),
    ]
    statuses = [subprocess.run([*command, *files], cwd=root, check=False).returncode
                for command, files in checks if files]
    return int(any(statuses))


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]) if sys.argv[1:] else tree.ROOT))
