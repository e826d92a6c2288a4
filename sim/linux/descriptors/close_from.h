#pragma once

#include <sys/syscall.h>
#include <unistd.h>

namespace plumbline::descriptors {

// Closes all file descriptors from `first` on. It allocates nothing, so it may run after fork().
inline void close_from(int first) {
  if (::syscall(SYS_close_range, first, ~0U, 0) == 0) return;
  // Linux before 5.9 lacks that call, and some containers forbid it.
  for (int file = first, end = ::getdtablesize(); file < end; ++file) ::close(file);
}

}  // namespace plumbline::descriptors
