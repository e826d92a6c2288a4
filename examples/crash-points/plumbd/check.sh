# shellcheck shell=sh
# Each data directory must start, have exactly the acknowledged writes and perhaps the next one, and
# take another write. An init or a restore that was not acknowledged is repeated first.
set -e
# shellcheck source=examples/crash-points/plumbd/store.sh
. "$(dirname "$0")/store.sh"

first='' backup='' second=''
while read -r what _ count; do eval "$what=$count"; done

# The keys and values after N writes.
state_after() {
  for key in 0 1 2 3; do
    last=$(($1 - ($1 + 4 - key) % 4))
    [ "$last" -lt 1 ] || deletes "$last" || echo "key$key $(value_of "$last")"
  done
}

# verify DIRECTORY WRITES OR_WRITES
verify() {
  start "$1"
  ctl list --values key >"$TMPDIR/list" || fail "the node on $1 serves no read"
  state=$(sort "$TMPDIR/list" | while read -r key value _; do echo "$key $value"; done)
  [ "$state" = "$(state_after "$2")" ] || [ "$state" = "$(state_after "$3")" ] ||
    fail "after $2 writes, $1 has: $(echo "$state" | sed 's/ 0*/=/' | tr '\n' ' ')"
  ctl put probe "$1" || fail "the node on $1 takes no write"
  stop
}

# An init that had done its work may refuse to run again. verify fails if that was not the reason.
if [ -z "$first" ]; then
  init first || :
  verify first 0 0
elif [ ! -e "$DATA/second" ]; then # otherwise an earlier crash point has checked the same files
  verify first "$first" $((first + 1))
fi

# A backup has its name only when it is whole.
[ -z "$backup" ] || [ -e "$DATA/backup" ] || fail "the backup is gone"
if [ -n "$second" ]; then
  verify second "$second" $((second + 1))
elif [ -e "$DATA/backup" ]; then
  init second --restore "$DATA/backup" || :
  verify second $SAVED $SAVED
fi
