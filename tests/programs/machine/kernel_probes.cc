// kernel_probes options: prints each option newer than Linux 5.0 that does not fail as it did then.
// kernel_probes mremap|pkey_mprotect FILE: stores and syncs "ok" through a mapping that began
// read-only.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string>

namespace {

constexpr long kPage = 4096;

// Old headers lack the names of these options.
int try_options() {
  int wrong = 0;
  const auto expect = [&](const char* option, long result, int error = EINVAL) {
    if (error == 0 ? result >= 0 : result == -1 && errno == error) return;
    std::fprintf(stderr, "%s returns %ld, errno %d\n", option, result, errno);
    ++wrong;
  };
  const long anonymous = MAP_PRIVATE | MAP_ANONYMOUS;
  void* const page = ::mmap(nullptr, kPage, PROT_READ | PROT_WRITE, anonymous, -1, 0);
  int ends[2] = {};
  ::socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  long value = 0;
  socklen_t size = sizeof value;
  const int file = ::memfd_create("old", MFD_ALLOW_SEALING);
  expect("MADV_DONTNEED", ::madvise(page, kPage, MADV_DONTNEED), 0);
  expect("F_SEAL_GROW", ::fcntl(file, F_ADD_SEALS, F_SEAL_GROW), 0);
  expect("MADV_COLD", ::madvise(page, kPage, 20));
  expect("MADV_POPULATE_WRITE", ::madvise(page, kPage, 23));
  expect("MADV_GUARD_INSTALL", ::madvise(page, kPage, 102));
  expect("MAP_DROPPABLE", ::syscall(SYS_mmap, 0L, kPage, PROT_READ, MAP_ANONYMOUS | 8L, -1L, 0L));
  expect("MREMAP_DONTUNMAP", ::syscall(SYS_mremap, page, kPage, kPage, MREMAP_MAYMOVE | 4L, 0L));
  expect("MFD_NOEXEC_SEAL", ::memfd_create("new", 8));
  expect("F_SEAL_FUTURE_WRITE", ::fcntl(file, F_ADD_SEALS, 0x10));
  expect("O_NOTIFICATION_PIPE", ::pipe2(ends, O_EXCL));
  expect("MPOL_WEIGHTED_INTERLEAVE", ::syscall(SYS_set_mempolicy, 6L, &(value = 1), 2L));
  expect("ARCH_GET_XCOMP_SUPP", ::syscall(SYS_arch_prctl, 0x1021L, &value));
  expect("PR_GET_MDWE", ::syscall(SYS_prctl, 66L, 0L, 0L, 0L, 0L));
  expect("AT_EXECVE_CHECK", ::syscall(SYS_execveat, AT_FDCWD, "/bin/sh", 0L, 0L, 0x10000L));
  expect("SO_PEERPIDFD", ::getsockopt(ends[0], SOL_SOCKET, 77, &value, &size), ENOPROTOOPT);
  expect("IPPROTO_MPTCP", ::socket(AF_INET, SOCK_STREAM, 262), EPROTONOSUPPORT);
  expect("MEMBARRIER_CMD_GET_REGISTRATIONS", ::syscall(SYS_membarrier, 512L, 0L, 0L));
  expect("MEMBARRIER_CMD_QUERY", ::syscall(SYS_membarrier, 0L, 0L, 0L) == 0x7f ? 0 : -1, 0);
  return wrong;
}

int store_through_mapping(const std::string& way, const char* path) {
  const int file = ::open(path, O_RDWR | O_CREAT, 0600);
  if (::ftruncate(file, 2) != 0) return 1;
  void* map = ::mmap(nullptr, kPage, PROT_READ, MAP_SHARED, file, 0);
  constexpr long kWritable = PROT_READ | PROT_WRITE;
  if (way == "mremap") {
    void* const place = ::mmap(nullptr, kPage, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    map = ::mremap(map, kPage, kPage, MREMAP_MAYMOVE | MREMAP_FIXED, place);
    ::mprotect(map, kPage, kWritable);
  } else {
    ::syscall(SYS_pkey_mprotect, map, kPage, kWritable, -1L);
  }
  std::string("ok").copy(static_cast<char*>(map), 2);
  return ::msync(map, kPage, MS_SYNC) != 0 || ::fsync(file) != 0;
}

}  // namespace

int main(int argc, char** argv) {
  return argc == 3 ? store_through_mapping(argv[1], argv[2]) : try_options();
}
