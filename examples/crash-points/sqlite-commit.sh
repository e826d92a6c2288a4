#!/bin/sh
# A commit that has returned must survive.
set -e
cd "$DATA"
setup() { sqlite3 db 'create table t (x)'; }
work() {
  sqlite3 db ${CONTROL:+'pragma synchronous = extra'} 'insert into t values (1)'
  echo committed
}
check() {
  [ "$(sqlite3 db 'pragma integrity_check')" = ok ]
  rows=$(sqlite3 db 'select count(*) from t')
  if grep -q committed && [ "$rows" != 1 ]; then echo "the commit is lost" && exit 1; fi
}
"$1"
