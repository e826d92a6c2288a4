#!/bin/sh
# options: --fail-calls
set -e && cd "$DATA"
as() { PATH=/usr/lib/postgresql/15/bin:$PATH setpriv --reuid postgres "$@"; }
sql() { echo "$1" | as postgres --single -D . -c exit_on_error=on postgres 2>&1; }
setup() { chown postgres: . && as initdb -N --wal-segsize 1 . && sql 'create table t ()'; }
work() {
  said=$(sql "select 1 as begun
    insert into t default values
    select 1 as stored") || echo "$said" >&2
  case $said in *stored*) echo stored ;; *begun*) [ -z "$CONTROL" ] || sql 'delete from t' >&2
    echo failed ;; esac
}
check() {
  said=$(rm -f postmaster.pid && sql 'select count(*) from t') || { echo "$said" && exit 1; }
  result="the work printed '$(cat)', and $(echo "$said" | grep -o 'count = "."')"
  case $result in *stored*0* | *failed*1*) echo "$result" && exit 1 ;; esac
}
"$1"
