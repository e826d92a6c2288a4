#!/bin/sh
# Git must still work after a crash in a commit. As in the paper, it syncs its objects.
set -e
cd "$DATA"
commit() { git add . && git -c user.name=A -c user.email=a@example.org commit -qm "$1"; }
setup() {
  git init -q --template= -b main && git config maintenance.auto false
  git config core.fsync "loose-object${CONTROL:+,all}"
  echo one >one && commit first && echo two >two
}
work() { commit second; }
check() {
  find .git -name '*.lock' -delete
  git status --short && git log --oneline && git fsck --no-reflogs
}
"$1"
