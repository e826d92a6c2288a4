#!/bin/sh
# A user must survive once ACL SAVE has returned.
set -e
cd "$DATA"
start() {
  redis-server --bind 127.0.0.1 --loglevel warning --save '' --aclfile users.acl >&2 &
  until redis-cli ping >/dev/null 2>&1; do kill -0 $! 2>&- && sleep 0.1 || exit 1; done
  trap 'redis-cli shutdown' EXIT
}
setup() { touch users.acl; }
work() {
  start && redis-cli acl setuser joe on >&2
  [ "$(redis-cli acl save)" = OK ]
  if [ "$CONTROL" ]; then sync users.acl .; fi
  echo saved
}
check() { ! grep -q saved || { start && redis-cli acl users | grep joe; } || ! echo "joe is lost"; }
"$1"
