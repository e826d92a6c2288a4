#!/bin/sh
# A program that opens its database, and creates it if it is missing, must be able to start.
set -e
cd "$DATA"
setup() { :; }
work() {
  gdbmtool --synchronize "db${CONTROL:+.new}" store key value
  if [ "$CONTROL" ]; then sync db.new && mv db.new db; fi
}
check() { gdbmtool db store other value; }
"$1"
