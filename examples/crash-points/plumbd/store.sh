# shellcheck shell=sh disable=SC2034,SC2086 # for those scripts; flags are several words
# What work.sh and check.sh share. They need plumbd and plumbctl in the PATH.
# STORE is map, mvcc, controller, ring or partition.

# A snapshot every 6 entries, and a new segment of the log every 4 KiB.
small="--snapshot-log-entries 6 --trailing-entries 1 --segment-kib 4"
namespace=
# Values of 900 KB that the work writes last, because these stores shorten only a larger log.
BALLAST=0
case ${STORE:?set it to map, mvcc, controller, ring or partition} in
  map | mvcc) flags="replica --store $STORE $small" ;;
  controller) flags="controller $small" namespace="-n app" ;;
  ring) flags="ring" BALLAST=38 ;;
  partition) flags="partition $small --log-mib-max 1" BALLAST=1 ;;
  *) echo "unknown STORE=$STORE; use map, mvcc, controller, ring or partition" >&2 && exit 2 ;;
esac
flags="$flags --no-bootstrap --listen 127.0.0.1:8001"
export PLUMBCTL_SERVERS=127.0.0.1:8001

# The backup is made after this many writes.
SAVED=8

# These two take the name of a data directory.
init() {
  folder=$DATA/$1
  shift
  plumbd init $flags --data "$folder" "$@" >&2
}

start() {
  : >"$TMPDIR/ready"
  plumbd $flags --data "$DATA/$1" >"$TMPDIR/ready" &
  node=$!
  for _ in $(seq 100); do
    sleep 0.3
    [ ! -s "$TMPDIR/ready" ] || return 0
    kill -0 "$node" || break
  done
  fail "the node does not start on $1"
}

stop() {
  kill "$node"
  wait "$node" || fail "the node has ended with status $?"
}

ctl() {
  verb=$1
  shift
  plumbctl "$verb" $namespace "$@"
}

fail() {
  echo "$*" >&2
  exit 1
}

# Write number N changes one of 4 keys. Each fifth one deletes its key.
key_of() { echo "key$(($1 % 4))"; }
deletes() { [ $(($1 % 5)) = 0 ]; }
value_of() { printf '%0300d' "$1"; }
