#!/bin/sh
# After a crash in a commit, `hg recover` must leave a repository that `hg verify` accepts.
set -e
cd "$DATA"
commit() { hg --cwd "$1" commit -qA -u A -m "$2"; }
setup() { hg init a && ln -s a repo && echo one >a/one && commit a first && echo two >a/two; }
work() {
  if [ -z "$CONTROL" ]; then commit a second; return; fi
  cp -a a b && commit b second && sync -f b && ln -s b new && mv -T new repo
}
check() {
  rm -f repo/.hg/wlock repo/.hg/store/lock
  if [ -e repo/.hg/store/journal ]; then hg -R repo recover || true; fi
  hg -R repo verify -q
}
"$1"
