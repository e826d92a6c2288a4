# shellcheck shell=sh
# The life of one node: init, writes with snapshots, a backup, a stop, a restore, and more writes.
set -e
# shellcheck source=examples/crash-points/plumbd/store.sh
. "$(dirname "$0")/store.sh"

# write DIRECTORY FIRST LAST
write() {
  for n in $(seq "$2" "$3"); do
    if deletes "$n"; then
      ctl delete "$(key_of "$n")"
    else
      ctl put "$(key_of "$n")" "$(value_of "$n")"
    fi >&2
    echo "$1 has $n"
  done
}

init first
echo "first has 0"
start first
write first 1 $SAVED
plumbctl backup "$DATA/backup" >&2
echo "backup has $SAVED"
write first $((SAVED + 1)) $((SAVED + 1))
stop

init second --restore "$DATA/backup"
echo "second has $SAVED"
start second
write second $((SAVED + 1)) $((SAVED + 3))
for _ in $(seq "$BALLAST"); do printf '%0900000d' 0 | ctl put ballast - >&2; done
write second $((SAVED + 4)) $((SAVED + 4))
stop
