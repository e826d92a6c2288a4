#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/files.h"

namespace {

HOST_CASE(writes_move_the_shared_offset) {
  const int file = make("f", "abc");
  char text[] = "xyz";
  const iovec pieces[] = {{text, 1}, {text, 0}, {text + 1, 2}};
  SHOW(writev(dup(file), pieces, 3));
  SHOW(pwrite(file, "P", 1, 1));
  SHOW(pwritev(file, pieces, 3, 9));
  SHOW(pwrite(file, "", 0, 50));
  SHOW(lseek(file, 0, SEEK_CUR));
  print("f");
}

HOST_CASE(appends_ignore_the_offset) {
  make("f", "abc");
  const int file = make("f", "d", O_APPEND);
  SHOW(pwrite(file, "e", 1, 0));
  SHOW(lseek(file, 0, SEEK_CUR));
  print("f");
}

HOST_CASE(wrong_writes_fail) {
  const int file = make("f", "abc"), reader = open("f", O_RDONLY);
  SHOW(write(reader, "a", 1));
  SHOW(pwrite(file, "a", 1, -1));
  SHOW(syscall(SYS_write, file, 8, 1));
  SHOW(ftruncate(reader, 0));
  SHOW(ftruncate(file, -1));
  SHOW(fallocate(reader, 0, 0, 9));
  SHOW(fallocate(file, 0, 0, 0));
  SHOW(write(open(".", O_RDONLY), "a", 1));
  print("f");
}

HOST_CASE(sizes_change) {
  const int file = make("f", "abcdef");
  SHOW(ftruncate(file, 4));
  SHOW(truncate("f", 6));
  SHOW(fallocate(file, 0, 2, 7));
  SHOW(fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 1 << 20));
  SHOW(look("f").st_blocks >= 2048);
  SHOW(fallocate(file, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 1, 2));
  print("f");
  SHOW(creat("f", 0600) > 0);
  print("f");
}

HOST_CASE(files_are_copied_in_the_kernel) {
  const int from = make("f", "abcdef"), to = make("g");
  off_t in = 1, out = 5;
  SHOW(sendfile(to, from, &in, 2));
  SHOW(copy_file_range(from, &in, to, &out, 100, 0));
  lseek(from, 5, SEEK_SET);
  SHOW(copy_file_range(from, nullptr, to, nullptr, 100, 0));
  SHOW(sendfile(to, from, nullptr, 100));
  SHOW(in * 100 + out);
  print("g");
}

HOST_CASE(syncs_succeed_despite_signals) {
  pester();
  const int file = make("f", "", O_DSYNC);
  long sum = 0;
  while (handled < 3)
    sum += pwrite(file, "a", 1, 0) - 1 + fsync(file) + fdatasync(file) + rename("f", "g") +
           rename("g", "f");
  SHOW(sum);
  SHOW(fsync(open(".", O_RDONLY)));
  SHOW(sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE));
  pipe(ends);
  SHOW(fsync(ends[0]));
  SHOW(fsync(99));
  const long hint = RWH_WRITE_LIFE_SHORT;
  SHOW(fcntl(file, F_SET_RW_HINT, &hint));
}

HOST_CASE(a_process_is_killed_in_a_sync) {
  const pid_t child = in_child([] {
    for (const int file = make("f", "", O_SYNC);;) write(file, "a", 1);
  });
  nap();
  kill(child, SIGKILL);
  SHOW(status_of(child));
  nap();
}

HOST_CASE(names_change) {
  SHOW(mkdir("d/", 0700));
  const int folder = open("d", O_RDONLY), file = make("d/f", "a");
  SHOW(make("d/f", "", O_EXCL));
  SHOW(linkat(folder, "f", AT_FDCWD, "g", 0));
  SHOW(rename("g", "d/f"));
  SHOW(renameat2(AT_FDCWD, "g", folder, "f", RENAME_NOREPLACE));
  SHOW(rename("d/", "e/"));
  SHOW(rmdir("e"));
  SHOW(unlinkat(folder, "f", 0));
  SHOW(write(file, "b", 1));
  print("g");
  SHOW(unlink("g") + rmdir("e"));
  SHOW(write(file, "c", 1) + fsync(file) + fsync(folder));
  SHOW(rename("missing/f", "g"));
  SHOW(unlink(""));
}

HOST_CASE(symbolic_links_are_followed) {
  SHOW(symlink("f", "l"));
  make("l", "abc");
  SHOW(chmod("l", 0640));
  SHOW(look("l").st_mode);
  SHOW(look("f").st_mode);
  SHOW(unlink("l"));
  print("f");
}

HOST_CASE(all_stat_calls_agree) {
  struct stat by_number{};
  struct statx extended{};
  SHOW(fstat(make("f", "abc"), &by_number));
  SHOW(statx(AT_FDCWD, "f", 0, STATX_BASIC_STATS, &extended));
  const struct stat by_name = look("f");
  SHOW(by_number.st_ino == by_name.st_ino && by_number.st_dev == by_name.st_dev);
  SHOW(extended.stx_ino == by_name.st_ino && extended.stx_mtime.tv_sec == by_name.st_mtime);
  SHOW(extended.stx_size);
  SHOW(by_name.st_uid == geteuid());
  SHOW(chown("f", geteuid(), -1));
  SHOW(fstat(99, &by_number));
  SHOW(stat("", &by_number));
  SHOW(stat("f/", &by_number));
  DIR* const folder = opendir(".");
  while (const dirent* entry = readdir(folder)) {
    if (strcmp(entry->d_name, "f") == 0) SHOW(entry->d_ino == by_name.st_ino);
  }
  struct statvfs space{};
  SHOW(statvfs(".", &space) == 0 && space.f_bavail > 0 && space.f_bavail <= space.f_blocks);
}

HOST_CASE(times_follow_the_clock) {
  const time_t start = time(nullptr);
  const int file = make("f");
  const timeval old[] = {{5, 0}, {7, 9}};
  const timespec keep[] = {{0, UTIME_NOW}, {0, UTIME_OMIT}};
  SHOW(utimes("f", old) + utimes(".", old) + futimens(file, keep));
  SHOW(look("f").st_mtime + look("f").st_mtim.tv_nsec);
  write(file, "a", 1);
  SHOW(look("f").st_mtime >= start && look("f").st_mtime <= time(nullptr) + 1);
  SHOW(look(".").st_mtime);
  unlink("f");
  SHOW(look(".").st_mtime >= start);
}

HOST_CASE(a_mapping_shares_the_file) {
  const int file = make("f", "abc");
  auto* const map = static_cast<char*>(mmap(nullptr, 3, PROT_WRITE, MAP_SHARED, file, 0));
  map[0] = 'x';
  pwrite(file, "y", 1, 1);
  SHOW(map[1]);
  SHOW(msync(map, 3, MS_SYNC));
  SHOW(msync(map + 1, 1, MS_SYNC));
  print("f");
}

HOST_CASE(a_lock_of_a_file_waits_for_its_holder) {
  const int file = make("f");
  SHOW(flock(file, LOCK_EX) + lockf(file, F_LOCK, 0));
  SHOW(flock(make("f"), LOCK_EX | LOCK_NB));
  const pid_t child = in_child([] {
    SHOW(flock(make("f"), LOCK_EX) + lockf(make("f"), F_LOCK, 0));
    print("f");
  });
  nap();
  flock(file, LOCK_UN);
  nap();
  write(file, "a", 1);
  close(file);
  SHOW(status_of(child));
}

// Each process holds a lock that the other wants. With `F_RDLCK`, both upgrade the same byte.
void wait_in_a_cycle(short first) {
  static int file;
  static short type;
  static const auto lock = [](short kind, off_t byte) {
    const struct flock range = {.l_type = kind, .l_start = type == F_RDLCK ? 0 : byte, .l_len = 1};
    return fcntl(file, F_SETLKW, &range);
  };
  file = make("f");
  type = first;
  pipe(ends);
  lock(type, 0);
  const pid_t child = in_child([] {
    lock(type, 1);
    write(ends[1], "!", 1);
    if (lock(F_WRLCK, 0) != 0) _exit(errno);
  });
  read(ends[0], bytes, 1);
  nap();
  // The later of the two requests fails.
  const int error = lock(F_WRLCK, 1) != 0 ? errno : 0;
  close(file);
  SHOW(error + WEXITSTATUS(status_of(child)));
}

HOST_CASE(a_cycle_of_locks_is_a_deadlock) { wait_in_a_cycle(F_WRLCK); }
HOST_CASE(two_upgrades_of_a_lock_are_a_deadlock) { wait_in_a_cycle(F_RDLCK); }

HOST_CASE(a_watch_sees_a_new_file) {
  const int watcher = inotify_init();
  SHOW(inotify_add_watch(watcher, ".", IN_CREATE));
  in_thread([] {
    nap();
    make("f");
    stay();
  });
  SHOW(read(watcher, bytes, 100));
}

HOST_CASE(names_are_exchanged) {
  make("f", "abc");
  mkdir("d", 0700);
  make("d/g", "x");
  SHOW(renameat2(AT_FDCWD, "f", AT_FDCWD, "d", RENAME_EXCHANGE));
  SHOW(renameat2(AT_FDCWD, "f", AT_FDCWD, "missing", RENAME_EXCHANGE));
  print("d");
  print("f/g");
}

HOST_CASE(a_listing_has_each_name_that_stays_once) {
  char name[16];
  for (int i = 0; i < 300; ++i) close(make((sprintf(name, "f%d", i), name)));
  const int folder = open(".", O_RDONLY);
  SHOW(getdents64(folder, bytes, 8));
  long count = 0;
  for (long size = 0; (size = getdents64(folder, bytes, 200)) > 0;) {
    for (long at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(bytes + at);
      if (entry->d_name[0] == 'f') count += 1 + unlink(entry->d_name) + (entry->d_type != DT_REG);
      at += entry->d_reclen;
    }
  }
  SHOW(count);
  lseek(folder, 0, SEEK_SET);
  SHOW(getdents64(folder, bytes, 1000));
}

HOST_CASE(a_byte_far_beyond_the_end_takes_one_block) {
  const int file = make("f");
  SHOW(pwrite(file, "a", 1, 100L << 30));
  SHOW(fsync(file));
  SHOW(look("f").st_size);
  SHOW(look("f").st_blocks < 1024);
}

HOST_CASE(a_punched_hole_frees_its_blocks) {
  const int file = make("f");
  memset(bytes, 'a', 16 << 12);
  write(file, bytes, 16 << 12);
  fsync(file);
  const long before = look("f").st_blocks;
  SHOW(fallocate(file, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 1, 4 << 12));
  SHOW(before - look("f").st_blocks);
  auto* const map = static_cast<char*>(mmap(nullptr, 16 << 12, PROT_WRITE, MAP_SHARED, file, 0));
  SHOW(madvise(map + (8 << 12), 2 << 12, MADV_REMOVE));
  SHOW(before - look("f").st_blocks);
  SHOW(map[8 << 12]);
}

HOST_CASE(a_removed_file_keeps_its_blocks_while_it_is_open) {
  const int file = make("f", "abc");
  unlink("f");
  SHOW(pwrite(file, "d", 1, 1 << 20) + fsync(file));
  struct stat open_file{};
  fstat(file, &open_file);
  SHOW(open_file.st_blocks);
  make("g");
  SHOW(look("g").st_ino != open_file.st_ino);
}

HOST_CASE(a_file_cannot_grow_beyond_the_limit_of_its_process) {
  handle(SIGXFSZ);
  const int file = make("f", "abc");
  const rlimit limit{5, RLIM_INFINITY};
  setrlimit(RLIMIT_FSIZE, &limit);
  SHOW(write(file, "defg", 4));
  SHOW(handled);
  SHOW(write(file, "h", 1));
  SHOW(pwrite(file, "x", 1, 0));
  SHOW(ftruncate(file, 6));
  SHOW(fallocate(file, 0, 0, 6));
  SHOW(handled);
  print("f");
}

HOST_CASE(on_disk_a_range_is_collapsed_and_inserted) {
  const int file = make("f", "abc");
  pwrite(file, "def", 3, 8192);
  SHOW(fallocate(file, FALLOC_FL_COLLAPSE_RANGE, 0, 100));
  SHOW(fallocate(file, FALLOC_FL_COLLAPSE_RANGE, 8192, 4096));
  SHOW(fallocate(file, FALLOC_FL_INSERT_RANGE, 12288, 4096));
  SHOW(fallocate(file, FALLOC_FL_INSERT_RANGE, 0, 4096));
  SHOW(look("f").st_size);
  SHOW(fallocate(file, FALLOC_FL_COLLAPSE_RANGE, 0, 12288));
  SHOW(fallocate(file, FALLOC_FL_ZERO_RANGE, 2, 3));
  print("f");
}

HOST_REFUSED(an_extended_attribute_is_set, "fsetxattr") {
  SHOW(fsetxattr(make("f"), "user.a", "b", 1, 0));
}

HOST_CASE(a_named_pipe_opens_at_once) {
  mkfifo("p", 0600);
  SHOW(open("p", O_WRONLY | O_NONBLOCK));
  SHOW(close(open("p", O_RDONLY | O_NONBLOCK)));
  open("p", O_RDWR);
  SHOW(open("p", O_WRONLY) > 0);
}

// The child may have gone before its parent runs again.
HOST_CASE(each_end_of_a_named_pipe_waits_for_the_other) {
  mkfifo("p", 0600);
  for (const bool is_writer_late : {true, false}) {
    if (fork() == 0) {
      if (is_writer_late) usleep(20'000);
      _exit(static_cast<int>(write(open("p", O_WRONLY), "abc", 3)));
    }
    if (!is_writer_late) usleep(20'000);
    pollfd reader{open("p", O_RDONLY), POLLIN, 0};
    int status = 0;
    wait(&status);
    SHOW(WEXITSTATUS(status));
    SHOW(read(reader.fd, bytes, 9));
    SHOW(poll(&reader, 1, -1) == 1 && reader.revents == POLLHUP);
    SHOW(read(reader.fd, bytes, 9));
    close(reader.fd);
  }
}

HOST_CASE(a_signal_ends_the_wait_at_a_named_pipe) {
  mkfifo("p", 0600);
  struct sigaction action{};
  action.sa_handler = [](int) {};
  sigaction(SIGALRM, &action, nullptr);
  ualarm(20'000, 20'000);
  const int result = open("p", O_RDONLY);
  ualarm(0, 0);
  SHOW(result);
  SHOW(open("p", O_WRONLY | O_NONBLOCK));
}

}  // namespace

HOST_CASE(stat_resolves_paths_for_the_calling_process) {
  mkdir("folder", 0700);
  const int file = dup2(make("folder/file", "abc"), 77);
  const int folder = open("folder", O_RDONLY);
  symlink("/proc/self/fd/77", "to_descriptor");
  symlink("absent", "dangling");
  const auto size_of = [](int start, const char* path, int flags = 0) -> long {
    struct stat found{};
    return fstatat(start, path, &found, flags) == 0 ? found.st_size : -1;
  };
  SHOW(size_of(AT_FDCWD, "/dev/fd/77"));
  SHOW(size_of(AT_FDCWD, "to_descriptor"));
  SHOW(size_of(AT_FDCWD, "dangling"));
  SHOW(size_of(AT_FDCWD, "dangling", AT_SYMLINK_NOFOLLOW));
  SHOW(size_of(AT_FDCWD, "folder/file/"));
  SHOW(size_of(folder, "file"));
  SHOW(size_of(folder, "../folder/absent"));
  SHOW(size_of(folder, "file", 1));
  SHOW(size_of(file, "file"));
  SHOW(size_of(78, "file"));
  chdir("folder");
  SHOW(size_of(AT_FDCWD, "file"));
}
