#!/bin/sh
# etcd must start again after a crash in its first start.
set -e
cd "$DATA"
start_and_stop() {
  etcd --data-dir "$1" --logger zap --log-level error &
  curl --noproxy '*' -fs --retry 3 --retry-all-errors -m 2 http://127.0.0.1:2379/health >&2 ||
    { if kill -9 $! 2>/dev/null; then echo "etcd is not healthy" >&2; fi; exit 1; }
  kill $! && wait
}
setup() { :; }
work() {
  if [ -z "$CONTROL" ] || [ -e etcd ]; then start_and_stop etcd; return; fi
  rm -rf new && start_and_stop new && sync -f . && mv new etcd
}
check() { work; }
"$1"
