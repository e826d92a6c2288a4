#!/bin/sh
# One process inserts rows, while another makes Dolt commits. No insert that has succeeded may be lost.
cd "$DATA" || exit 2
sql() { doltlite -cmd '.timeout 100000' db "$1"; }
# The shell's status for a program that does not start, so that this is not taken for the bug.
sql 'CREATE TABLE t (id INTEGER PRIMARY KEY)' || exit 127
for _ in 1 2 3 4; do sql "SELECT dolt_commit('--allow-empty', '-Am', 'm')" >/dev/null; done &
inserted=0
for id in 1 2 3 4; do sql "INSERT INTO t VALUES ($id)" && inserted=$((inserted + 1)); done
wait
found=$(sql 'SELECT count(*) FROM t') || { echo 'cannot count the rows' && exit 2; }
[ "$found" -ge $inserted ] || { echo "an insert is lost: $found of $inserted rows" && exit 1; }
