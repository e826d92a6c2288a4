#!/bin/sh
# options: --fail-calls
# A commit that has failed must have no effect. The work ends without a checkpoint, as if killed.
set -e
cd "$DATA"
sql() { sqlite3 db '.dbconfig no_ckpt_on_close on' "$1" >&2; }
setup() { sqlite3 db 'pragma journal_mode = wal' 'create table t (x)'; }
work() {
  if sql 'insert into t values (1)'; then echo stored && return; fi
  if [ "$CONTROL" ]; then sql 'delete from t'; fi
  echo failed
}
check() {
  rows=$(sqlite3 db 'select count(*) from t')
  result="the work printed '$(cat)', and there are $rows rows"
  case $result in *stored*0* | *failed*1*) echo "$result" && exit 1 ;; esac
}
"$1"
