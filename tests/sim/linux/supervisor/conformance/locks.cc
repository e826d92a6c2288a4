// Locks on files of the machine. Natively they are real, so the cases use a device that no program
// locks, and their own files.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/case.h"

namespace {

constexpr const char* kDevice = "/dev/full";
constexpr const char* kProgram = "/proc/self/exe";

// All runs of these cases on one machine take turns.
void wait_for_turn() { flock(open("/dev/zero", O_RDONLY), LOCK_EX); }

int set(int file, int command, short type, off_t start = 0, off_t size = 0, short from = SEEK_SET) {
  const struct flock range = {type, from, start, size, 0};
  return fcntl(file, command, &range);
}

// Shows the first lock from this byte on.
void ask(const char* path, off_t start) {
  struct flock range = {F_WRLCK, SEEK_SET, start, 0, 0};
  SHOW(fcntl(open(path, O_RDONLY), F_OFD_GETLK, &range));
  SHOW(range.l_type);
  SHOW(range.l_start);
  SHOW(range.l_len);
  SHOW(range.l_pid == getpid() ? 1 : range.l_pid);
}

CASE(flock_on_a_file_of_the_machine_belongs_to_the_open_file) {
  wait_for_turn();
  for (const char* path : {kDevice, kProgram, "."}) {
    const int first = open(path, O_RDONLY);
    const int second = open(path, O_RDONLY);
    SHOW(flock(first, LOCK_EX));
    SHOW(flock(second, LOCK_SH | LOCK_NB));
    SHOW(set(second, F_SETLK, F_RDLCK));
    const int copy = dup(first);
    close(first);
    SHOW(flock(second, LOCK_SH | LOCK_NB));
    SHOW(flock(copy, LOCK_SH));
    SHOW(flock(second, LOCK_SH | LOCK_NB));
    SHOW(flock(second, LOCK_EX | LOCK_NB));
    SHOW(flock(copy, LOCK_EX | LOCK_NB));
    close(copy);
    SHOW(flock(second, LOCK_EX | LOCK_NB));
    SHOW(flock(second, LOCK_NB));
    SHOW(flock(open(path, O_PATH), LOCK_SH));
  }
}

CASE(flock_on_a_file_of_the_machine_waits_until_its_last_heir_ends) {
  wait_for_turn();
  const int file = open(kDevice, O_WRONLY);
  flock(file, LOCK_EX);
  pipe(ends);
  const pid_t child = in_child([] { read(ends[0], bytes, 1); });
  close(file);
  SHOW(flock(open(kDevice, O_RDONLY), LOCK_EX | LOCK_NB));
  in_thread([] {
    nap();
    write(ends[1], "!", 1);
  });
  SHOW(flock(open(kDevice, O_RDONLY), LOCK_EX));
  status_of(child);
  pester();
  SHOW(flock(open(kDevice, O_RDONLY), LOCK_EX));
}

CASE(ranges_of_a_file_of_the_machine_are_split_and_joined) {
  wait_for_turn();
  const int file = open(kDevice, O_RDWR);
  SHOW(set(file, F_SETLK, F_WRLCK, 10, 10) + set(file, F_SETLK, F_WRLCK, 30, -10));
  ask(kDevice, 0);
  SHOW(set(file, F_SETLK, F_RDLCK, 12, 2) + set(file, F_SETLK, F_UNLCK, 20, 5));
  for (const off_t start : {0, 12, 14, 20, 30}) ask(kDevice, start);
  const int other = open(kDevice, O_RDWR);
  SHOW(set(other, F_OFD_SETLK, F_RDLCK, 12, 2));
  SHOW(set(other, F_OFD_SETLK, F_RDLCK, 12, 3));
  SHOW(set(other, F_OFD_SETLK, F_WRLCK, 40));
  close(open(kDevice, O_RDONLY));
  for (const off_t start : {0, 14}) ask(kDevice, start);
  close(other);
  ask(kDevice, 0);
}

CASE(a_lock_on_a_file_of_the_machine_checks_its_arguments) {
  wait_for_turn();
  const int file = open(kProgram, O_RDONLY);
  SHOW(set(file, F_SETLK, F_WRLCK));
  SHOW(set(open(kDevice, O_WRONLY), F_SETLK, F_RDLCK));
  SHOW(set(file, F_SETLK, 9));
  SHOW(set(file, F_SETLK, F_RDLCK, -1));
  SHOW(set(file, F_SETLK, F_RDLCK, 1, -2));
  SHOW(set(file, F_SETLK, F_RDLCK, 2, INT64_MAX));
  SHOW(set(file, F_SETLK, F_RDLCK, 0, 0, 7));
  SHOW(fcntl(file, F_SETLK, nullptr));
  lseek(file, 5, SEEK_SET);
  SHOW(set(file, F_SETLK, F_RDLCK, 1, 1, SEEK_CUR) + set(file, F_SETLK, F_RDLCK, -1, 1, SEEK_END));
  for (const off_t start : {0, 7}) ask(kProgram, start);
  dup2(STDOUT_FILENO, open(kProgram, O_RDONLY));
  ask(kProgram, 0);
}

CASE(a_cycle_of_locks_on_a_file_of_the_machine_is_a_deadlock) {
  wait_for_turn();
  static const int file = open(kDevice, O_RDWR);
  set(file, F_SETLKW, F_WRLCK, 0, 1);
  pipe(ends);
  const pid_t child = in_child([] {
    SHOW(set(file, F_SETLK, F_RDLCK, 0, 1));
    set(file, F_SETLKW, F_WRLCK, 1, 1);
    write(ends[1], "!", 1);
    if (set(file, F_SETLKW, F_WRLCK, 0, 1) != 0) _exit(errno);
  });
  read(ends[0], bytes, 1);
  nap();
  // The later of the two requests fails.
  const int error = set(file, F_SETLKW, F_WRLCK, 1, 1) != 0 ? errno : 0;
  close(file);
  SHOW(error + WEXITSTATUS(status_of(child)));
}

}  // namespace
