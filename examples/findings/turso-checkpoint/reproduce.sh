#!/usr/bin/env bash
# Shows a failure on real ext4 and XFS. `plumbline export` has written it from this simulation:
#
#   the check fails after call 3 (a sync of $DATA/db) has failed with EIO, and has written nothing.
#   The work then made 5 further calls, and the check found what was on the disk. The check ends
#   with exit code 1: the committed row is lost
#
# usage: sudo -E env "PATH=$PATH" ./reproduce.sh [ext4] [xfs]
#
# The simulated run has used these packages: @tursodatabase/database 0.8.4,
# @tursodatabase/database-common 0.8.4, @tursodatabase/database-linux-x64-gnu 0.8.4, coreutils
# 9.1-1, dash 0.5.12-2, libc-bin 2.36-9+deb12u14, libc6 2.36-9+deb12u14, libgcc 16.2.0, libstdcxx
# 16.2.0, locales 2.36-9+deb12u14, openssl 3.0.19-1~deb12u2.
#
# Each trial makes a file system on a new loop device in memory, and runs SETUP, WORK and CHECK
# with $DATA on it. CHECK reads what WORK has printed. These commands cannot change the machine's
# files, and have only loopback. The script never edits their data: the kernel loses it.
#
# It exits with 1 if the failure appears, with 0 if it does not, and with 2 if a control fails.

# shellcheck disable=SC2016  # another shell expands the variables in these commands
SETUP='PYTHONPATH=. turso-checkpoint/steps.js setup'
WORK='PYTHONPATH=. turso-checkpoint/steps.js work'
CHECK='PYTHONPATH=. turso-checkpoint/steps.js check'
TIME_LIMIT=120 # seconds for each of them
OTHER_FOLDERS=()

failure() {
  start_work copy_file_range,fdatasync,fsync,pwrite64,pwritev,pwritev2,write,writev
  # call 2: a write of 4,096 bytes at 4,096 to $DATA/db
  run_until 1 write,pwrite64,writev,pwritev,pwritev2,copy_file_range "$DATA/db"
  reject_writes
  # call 3: a sync of $DATA/db
  run_until 1 fsync,fdatasync "$DATA/db"
  accept_writes
  finish_work
  remount
  check
}

# The check must pass after these steps.
control() {
  start_work copy_file_range,fdatasync,fsync,pwrite64,pwritev,pwritev2,write,writev
  # call 2: a write of 4,096 bytes at 4,096 to $DATA/db
  run_until 1 write,pwrite64,writev,pwritev,pwritev2,copy_file_range "$DATA/db"
  # call 3: a sync of $DATA/db
  run_until 1 fsync,fdatasync "$DATA/db"
  finish_work
  remount
  check
}

# The files of the commands. They appear in the current folder only within a trial.
write_files() {
  cat <<'END_OF_FILE' | install -D -m 755 /dev/stdin ./turso-checkpoint/steps.js
#!/usr/bin/env node
// A row that was committed before a checkpoint must survive a failure of that checkpoint.
const { connect } = require("@tursodatabase/database");

async function main(step) {
  const database = await connect(`${process.env.DATA}/db`);
  await database.exec("PRAGMA synchronous = FULL");
  if (step === "setup") {
    await database.exec("CREATE TABLE t (x); PRAGMA wal_checkpoint(TRUNCATE)");
    await database.exec("CREATE TABLE u (x); PRAGMA wal_checkpoint(TRUNCATE)");
    await database.exec("INSERT INTO t VALUES (1)");
  } else if (step === "work") {
    const checkpoint = await database.prepare("PRAGMA wal_checkpoint(TRUNCATE)");
    console.error(await checkpoint.all().catch((error) => error.message));
    await database.exec("INSERT INTO u VALUES (2)");
  } else {
    const rows = await (await database.prepare("SELECT x FROM t")).all();
    if (rows.length !== 1) throw Error("the committed row is lost");
  }
}

main(process.argv[2]).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
END_OF_FILE
}

# ---- The steps. They are the same in each such script.

shopt -s extglob
DISK=/run/disk # where the file system under test is mounted
export DATA=$DISK/data TMPDIR=/run/tmp PATH=$PATH:/usr/sbin:/sbin
ACKS=/run/printed # the standard output of the work
LOG=/run/log      # the other output of the last command
# Runs a command. Its further processes end when it does.
# shellcheck disable=SC2016
ALONE=(env --default-signal unshare --pid --fork --kill-child --mount-proc
  sh -c 'timeout --foreground -s KILL "$0" sh -c "$1"; exit' "$TIME_LIMIT")

give_up() {
  tail -n 5 $LOG 2>/dev/null | sed 's/^/  | /'
  echo "  cannot go on: $1"
  exit 2
}

# Starts the work. strace stops it after each of these system calls, until next_call continues it.
start_work() {
  mkfifo /run/calls
  strace -D -f -qq -y -a 0 -s 0 -o /run/calls -e signal=none -e status=successful,failed \
    -e trace="$1" -e inject="$1:signal=STOP" "${ALONE[@]}" "$WORK" >>$ACKS 2>$LOG </dev/null &
  process=$! stopped=
  exec 3</run/calls
}

# Sets $call to strace's next line. Fails if the work has ended.
next_call() {
  [ -z "$stopped" ] || kill -CONT "$stopped" 2>/dev/null || :
  read -r stopped call <&3
}

# Sets $file to the last name in $call, or to the whole path of its last descriptor.
find_file() {
  local pattern='.*<([^>]*)>'
  [[ $call != @(link|mkdir|rename|rmdir|unlink)* ]] || pattern='.*[/"]([^/"]+)/?"'
  if [[ $call =~ $pattern ]]; then file=${BASH_REMATCH[1]}; else file=; fi
}

# run_until COUNT SYSCALLS PATTERN: the work goes on for so many of these calls on such a file.
run_until() {
  local left=$1
  while next_call; do
    [[ ,$2, == *,"${call%%(*}",* && ($call != *' = '[-?]* || $call == *' = -1 EIO'*) ]] || continue
    [[ $call != open* || $call == *O_@(CREAT|TRUNC)* ]] || continue
    find_file
    # shellcheck disable=SC2053  # it is a pattern
    [[ $file == $3 ]] || continue
    ((--left > 0)) || { echo "  stopped after ${call//AT_FDCWD<*([^>])>/AT_FDCWD}" && return; }
  done
  echo "  the work has ended with $left fewer of these calls than in the simulator: $2 $3"
}

# The work goes on until it has printed so many lines in all.
run_until_printed() {
  while (($(grep -c '' $ACKS || :) < $1)); do
    call=
    until [[ $call == *"<$ACKS>"* ]]; do next_call || return 0; done
  done
}

finish_work() {
  while next_call; do :; done
  wait "$process" || echo "  the work has ended with status $?"
}

# A trial sees only its own processes.
wait_until_alone() {
  local left
  while left=(/proc/[0-9]*) && ((${#left[@]} > 1)); do sleep 0.1; done
}

kill_work() {
  local tracer
  tracer=$(sed -En 's/^TracerPid:\s+([1-9].*)/\1/p' "/proc/$process/status" || :)
  disown "$process" || :
  kill -KILL "$process" || :
  # Another thread may have made a call before the kill has arrived.
  timeout --foreground 5 grep -F "<$DISK/" <&3 | sed -E 's/^[0-9]+ +/  and still after /' || :
  # strace can deadlock if a process is killed just while it stops.
  kill -KILL "$tracer" || :
  wait_until_alone
} 2>/dev/null

run_whole_work() {
  "${ALONE[@]}" "$WORK" >>$ACKS 2>$LOG </dev/null || give_up "the work fails without any fault"
}

# Calls "$@" with each file of the disk, and sets $file to the path by which the work knows it.
for_each_file() {
  local stored
  while read -r -d '' stored; do
    file=${stored#"$DISK/changes"}
    "$@" "$stored"
  done < <(find "$DATA" $DISK/changes -type f -print0)
}

# write_pages OFFSET LENGTH FILE: sync_file_range(2) writes dirty pages, as the kernel may at any
# time. It commits no journal. The length 0 reaches to the end of the file.
write_pages() { xfs_io -r -c "sync_range -w $1 $2" -c "sync_range -a $1 $2" "$3"; }

# shellcheck disable=SC2053  # they are patterns
if_file_is() { [[ $file != $1 ]] || "${@:2}"; }

# write_back PATTERN OFFSET LENGTH
write_back() { for_each_file if_file_is "$1" write_pages "$2" "$3"; }

# write_back_all_but 'PATTERN|PATTERN...'
write_back_all_but() { write_back "!($1)" 0 0; }

# The sync of an unrelated file commits the journal, as the kernel does after some seconds.
commit_journal() { touch "$DISK/other.$((++commits))" && sync "$DISK/other.$commits"; }

sync_everything() { sync -f $DISK; }

# The loop device answers each write with an error while its image is immutable.
reject_writes() { chattr +i /run/device/image; }
accept_writes() {
  chattr -i /run/device/image
  touch $DISK/other || give_up "the file system itself has stopped after the rejected write"
}

# Shuts the file system down without a flush of its cache or its journal, and mounts it again.
cut_power() {
  xfs_io -x -c shutdown $DISK
  remount
}

check() {
  local status=0
  rm -rf "$TMPDIR" && mkdir "$TMPDIR"
  PRINTED=$ACKS "${ALONE[@]}" "$CHECK" < <(cat $ACKS) >$LOG 2>&1 || status=$?
  [ $status != 0 ] || return 0
  tail -n 5 $LOG | cut -c 1-300 | sed 's/^/  | /'
  echo "  the check exits with status $status"
  exit 10
}

# ---- The machine. It has these mounts and this network only within one trial.

# With commit=600, ext4 does not commit its journal by itself while strace slows the work down.
mount_disk() {
  local folder outer options=loop
  [ "$file_system" != ext4 ] || options+=,commit=600
  mount -o $options /run/device/image $DISK
  mkdir -p "$DATA" $DISK/changes && touch $DISK/other
  # The commands see the machine's files in these folders, and their changes go to the disk.
  overlays=()
  while read -r folder; do
    for outer in "${overlays[@]}"; do [[ $folder != "$outer"/* ]] || continue 2; done
    mkdir -p "$DISK/changes$folder" "$DISK/overlay$folder"
    chmod --reference="$folder" "$DISK/changes$folder"
    mount -t overlay overlay "$folder" \
      -o "lowerdir=$folder,upperdir=$DISK/changes$folder,workdir=$DISK/overlay$folder"
    overlays+=("$folder")
  done < <(realpath -q -e "$HERE" /tmp /var/tmp "${OTHER_FOLDERS[@]}" | LC_ALL=C sort -u || :)
  sync -f $DISK
  cd "$HERE"
}

# This empties the cache.
remount() {
  cd /
  wait_until_alone
  umount "${overlays[@]}" $DISK
  mount_disk
}

prepare_machine() {
  local target
  ip link set lo up
  findmnt -rn -O rw -o TARGET | while read -r target; do
    printf -v target %b "$target"
    [[ $target == /@(dev|proc|sys)?(/*) ]] || ! mountpoint -q "$target" ||
      mount -o remount,bind,ro "$target"
  done
  mount -t tmpfs tmpfs /dev/shm
  mount -t tmpfs tmpfs /run
  mkdir /run/device $DISK "$TMPDIR" && touch $ACKS
  # The image lies on an ext4 in memory, because tmpfs would let an immutable file be written.
  truncate -s 3G /run/outer && mkfs.ext4 -q -O ^has_journal /run/outer
  mount -o loop /run/outer /run/device
  truncate -s 2G /run/device/image && "mkfs.$file_system" -q /run/device/image
}

# trial ext4|xfs control|failure: exits with 10 if the check fails.
trial() {
  set -eE -o pipefail
  trap 'give_up "$BASH_COMMAND has failed"' ERR
  trap 'exit 130' INT TERM
  file_system=$1 HERE=$(pwd -P)
  prepare_machine
  mount_disk
  write_files
  "${ALONE[@]}" "$SETUP" >$LOG 2>&1 </dev/null || give_up "the setup fails"
  rm $LOG
  remount
  "$2"
  echo "  the check passes"
}

try() {
  echo "$1, $2:"
  # shellcheck disable=SC2016
  unshare --mount --net --pid --fork --kill-child --mount-proc \
    bash -c 'source "$1"; trial "$2" "$3"' trial "$(realpath "$0")" "$1" "$2"
}

refuse() { echo "$1" >&2 && exit 2; }

main() {
  local one results=() status=0
  [ $# != 0 ] || set -- ext4 xfs
  for one; do [[ $one == @(ext4|xfs) ]] || refuse "usage: $0 [ext4] [xfs]"; done
  [ "$(id -u)" = 0 ] || refuse "loop devices need root; run: sudo -E env \"PATH=\$PATH\" $0"
  [[ $(pwd -P) != /?(@(dev|run)?(/*)) && $(pwd -P) != *[,:\\]* ]] ||
    refuse "an overlay cannot cover $PWD; start in another folder"
  for one in chattr findmnt ip mkfs.ext4 strace unshare xfs_io; do
    command -v $one >/dev/null ||
      refuse "$one is missing; install e2fsprogs, iproute2, strace, util-linux and xfsprogs"
  done
  trap 'exit 130' INT
  for one; do
    if ! try "$one" control; then
      results+=("$one: no result, because the control fails") status=2
      continue
    fi
    try "$one" failure
    case $? in
      0) results+=("$one: the failure does not appear; the control passes") ;;
      10) results+=("$one: REPRODUCED; the control passes") status=$((status ? status : 1)) ;;
      *) results+=("$one: no result, because a step has failed") status=2 ;;
    esac
  done
  printf '%s\n' "" "Linux $(uname -r)" "${results[@]}"
  exit "$status"
}

[ "${BASH_SOURCE[0]}" != "$0" ] || main "$@"
