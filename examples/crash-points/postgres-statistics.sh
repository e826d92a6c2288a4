#!/bin/sh
# After a clean shutdown, PostgreSQL must start with its statistics.
set -e
cd "$DATA"
as() { PATH=/usr/lib/postgresql/15/bin:$PATH setpriv --reuid postgres "$@"; }
sql() { echo "$1" | as postgres --single -D . -c exit_on_error=on postgres 2>&1; }
setup() { chown postgres: . && as initdb -N --wal-segsize 1 . && sql 'create table t ()'; }
work() {
  sql 'insert into t default values' >&2
  if [ "$CONTROL" ]; then sync -f .; fi
  echo stopped
}
check() { # ends with a kill, because a clean shutdown would write the file again
  grep -q stopped || return 0
  said=$(rm -f postmaster.pid && sql "copy (select) to program 'kill -9 \$PPID'") || :
  echo "$said" | grep -q 'backend>' || { echo "$said" && exit 1; }
  ! echo "$said" | grep 'corrupted statistics file'
}
"$1"
