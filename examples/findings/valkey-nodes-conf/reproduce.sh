#!/usr/bin/env bash
# Shows a failure on real ext4 and XFS. `plumbline export` has written it from this simulation:
#
#   the check fails after a loss of power that follows call 6 (a rename of
#   $DATA/nodes.conf.tmp-7225259-1704067200189 to $DATA/nodes.conf). It has lost bytes 0 to 188 of
#   $DATA/nodes.conf, from call 5 (a write of 189 bytes at 0 to
#   $DATA/nodes.conf.tmp-7225259-1704067200189); an fsync of
#   $DATA/nodes.conf.tmp-7225259-1704067200189 after that call would have saved them. The check ends
#   with exit code 1: monotonic: x86 linux, 'constant_tsc' flag not presentthe node has forgotten
#   its name
#
# usage: sudo -E env "PATH=$PATH" ./reproduce.sh [ext4] [xfs]
#
# The simulated run has used these packages: dash 0.5.12-2, libatomic1 16.2.0-4, libc-bin
# 2.36-9+deb12u14, libc6 2.36-9+deb12u14, libc6 2.43-7, libexpat1 2.5.0-1+deb12u1, libgcc-s1
# 16.2.0-4, libjemalloc2 5.3.1-2, liblzf1 3.6-4+b4, libpython3.11-minimal 3.11.2-6+deb12u6,
# libssl3t64 3.6.5-1, libstdc++6 16.2.0-4, libsystemd0 262.1-1, libzstd1 1.5.7+dfsg-4, locales
# 2.36-9+deb12u14, openssl 3.0.19-1~deb12u2, python3.11-minimal 3.11.2-6+deb12u6, valkey-tools
# 9.1.2-1, zlib1g 1:1.2.13.dfsg-1, zlib1g 1:1.3.dfsg+really1.3.2-4.
#
# Each trial makes a file system on a new loop device in memory, and runs SETUP, WORK and CHECK
# with $DATA on it. CHECK reads what WORK has printed. These commands cannot change the machine's
# files, and have only loopback. The script never edits their data: the kernel loses it.
#
# It exits with 1 if the failure appears, with 0 if it does not, and with 2 if a control fails.

# shellcheck disable=SC2016  # another shell expands the variables in these commands
SETUP='PYTHONPATH=. valkey-nodes-conf/steps.py setup'
WORK='PYTHONPATH=. valkey-nodes-conf/steps.py work'
CHECK='PYTHONPATH=. valkey-nodes-conf/steps.py check'
TIME_LIMIT=120 # seconds for each of them
OTHER_FOLDERS=()

failure() {
  run_whole_work
  commit_journal
  cut_power
  check
}

# The check must pass after these steps.
control() {
  run_whole_work
  sync_everything
  cut_power
  check
}

# The files of the commands. They appear in the current folder only within a trial.
write_files() {
  cat <<'END_OF_FILE' | install -D -m 644 /dev/stdin ./servers/steps.py
"""What the steps of all servers share. It imports little, because each disk starts it again."""

import os
import socket
import sys
import time
from collections.abc import Callable

DATA = os.environ["DATA"]
TMPDIR = os.environ.get("TMPDIR", "/tmp")
CANNOT_RUN = 127  # as in the shell; a finding ends with status 1


def acknowledge(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def acknowledged() -> list[list[str]]:
    """Returns the words of each line that the work had printed. Call it once."""
    return [line.split() for line in sys.stdin.read().splitlines()]


def configure(text: str) -> str:
    """Returns the path of a file with this text."""
    with open(f"{TMPDIR}/server.conf", "w") as file:
        file.write(text)
    return file.name


def require(program: str) -> None:
    """For a program that only some disks need. Without it, the preflight then fails."""
    if not any(os.access(f"{one}/{program}", os.X_OK) for one in os.environ["PATH"].split(":")):
        print(f"{program} is not on the PATH", file=sys.stderr)
        sys.exit(CANNOT_RUN)


def start(command: str, is_ready: Callable[[], object]) -> int:
    """Starts a server in $DATA, and returns its process once `is_ready` is true."""
    server = os.posix_spawnp("sh", ["sh", "-c", f'cd "$DATA" && exec {command} >&2'], os.environ)
    for attempt in range(30):
        time.sleep(0.05 * (attempt + 1))
        has_ended, status = os.waitpid(server, os.WNOHANG)
        if has_ended:
            is_missing = os.waitstatus_to_exitcode(status) in (126, CANNOT_RUN)
            sys.exit(CANNOT_RUN if is_missing else "the server does not start")
        try:
            if is_ready():
                return server
        except OSError:
            pass
    os.kill(server, 9)
    sys.exit("the server does not become ready")


def stop(server: int, signal: int = 15) -> None:
    os.kill(server, signal)
    os.waitpid(server, 0)


def connect(port: int) -> socket.socket:
    connection = socket.socket()
    connection.settimeout(20)
    connection.connect(("127.0.0.1", port))
    return connection


def http(port: int, request: str, body: str = "", kind: str = "text/plain") -> tuple[int, str]:
    """Sends a request such as "GET /health", and returns the status and the body of the answer."""
    with connect(port) as connection:
        connection.sendall(f"{request} HTTP/1.0\r\nHost: 127.0.0.1\r\nContent-Type: {kind}\r\n"
                           f"Content-Length: {len(body)}\r\n\r\n{body}".encode("latin-1"))
        answer = connection.makefile("rb")
        status, length = int(answer.readline()[9:12] or 0), -1
        while header := answer.readline().strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header[15:])
        return status, answer.read(length).decode(errors="replace")


def main(work: Callable[[], None], check: Callable[[], None],
         setup: Callable[[], None] = lambda: None) -> None:
    {"setup": setup, "work": work, "check": check}[sys.argv[1]]()
END_OF_FILE
  cat <<'END_OF_FILE' | install -D -m 755 /dev/stdin ./valkey-nodes-conf/steps.py
#!/usr/bin/python3 -BS
"""A node of a cluster, whose configuration is on disk, gets a further slot."""

import sys

from servers.steps import acknowledge, acknowledged, connect, main, start, stop


def ask(request: str) -> str:
    with connect(6379) as connection:
        connection.sendall(f"{request}\r\n".encode())
        lines = connection.makefile()
        first = lines.readline().strip()
        return lines.readline().strip() if first.startswith("$") else first


def serve() -> int:
    return start("valkey-server --bind 127.0.0.1 --loglevel warning --save '' --appendonly yes "
                 "--appendfsync always --cluster-enabled yes", lambda: ask("ping") == "+PONG")


def setup() -> None:
    server = serve()
    assert ask("cluster addslotsrange 0 100") == ask("cluster saveconfig") == "+OK"
    stop(server)


def work() -> None:
    serve()
    acknowledge(ask("cluster myid"))
    assert ask("cluster addslots 101") == "+OK"


def check() -> None:
    serve()
    for name, in acknowledged():
        if ask("cluster myid") != name:
            sys.exit("the node has forgotten its name")


main(work, check, setup)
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
