#!/bin/sh
# etcd must start again after a crash in its first start.
set -e
cd "$DATA"
start_and_stop() {
  etcd --data-dir "$1" --logger zap --log-level error &
  until curl --noproxy '*' -fs http://127.0.0.1:2379/health >/dev/null; do
    kill -0 $! && sleep 0.2 || exit 1
  done
  kill $! && wait
}
setup() { :; }
work() {
  start_and_stop "etcd${CONTROL:+.new}"
  if [ "$CONTROL" ]; then sync -f . && mv etcd.new etcd; fi
}
check() { start_and_stop etcd; }
"$1"
