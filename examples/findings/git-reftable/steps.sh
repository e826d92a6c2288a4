#!/bin/sh
# With core.fsync=all, a branch must have its old or its new commit after a loss of power.
set -e
cd "$DATA"
export GIT_CONFIG_NOSYSTEM=1 GIT_CONFIG_GLOBAL=/dev/null
setup() {
  git init -q --template= --ref-format=reftable -b main
  git config core.fsync all && git config core.fsyncMethod fsync
  git config user.name A && git config user.email a@example.org
  git config maintenance.auto false
  git commit -q --allow-empty -m first
}
work() {
  git commit -q --allow-empty -m second
  # This commits the journal of the file system, as the kernel does by itself after some seconds.
  echo other >other && sync other
}
check() { git log --format=%s main -- | grep first; }
"$1"
