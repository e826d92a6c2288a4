#!/bin/sh
# options: --file-system posix
# Git must still work after a crash in `git add`, if it syncs all that it can.
set -e
cd "$DATA"
setup() {
  git init -q --template= -b main && git config core.fsync all
  echo one >one && git add one && git -c user.name=A -c user.email=a@example.org commit -qm first
  echo two >two
}
work() {
  if [ "$CONTROL" ]; then git hash-object -w two >&2 && sync .git/objects/?? .git/objects; fi
  git add two
}
check() {
  find .git -name '*.lock' -delete
  git status --short && git log --oneline && git fsck --no-reflogs
}
"$1"
