#pragma once

#include <optional>
#include <string>

#include "sim/linux/files/mirror.h"

// The rules of Linux for one read or write of a regular file, whichever call asks for it. The
// functions throw the call's error. They act on no thread, and so serve AIO too.
//
// Invariant: a write that fails has changed nothing.
namespace plumbline::supervisor {

struct Access {
  std::optional<off_t> offset;  // or the descriptor's position, which then moves
  off_t size;
  int flags = 0;  // of pwritev2
};

struct PlannedWrite {
  off_t offset;
  off_t size;  // may be less than was asked for
  bool needs_sync;
  bool is_data_only;

  file_note::Scope scope() const { return {is_data_only, offset, offset + size}; }
};

// Returns the flags of the descriptor.
int require_writable(const RealFile& file);
void require_known_flags(int flags);
// For O_DIRECT. The first byte of each buffer and its size are among the `bits`.
void require_aligned(const RealFile& file, const Access& access, Word bits);
// The size to which the process may let a file grow. Unless `needed` is within it, the process gets
// SIGXFSZ, and the call EFBIG.
off_t require_size(Program& program, ThreadId process, off_t needed);

// Applies limits, space and faults. The caller writes the bytes, and reports them to the Mirror.
PlannedWrite plan_write(Mirror& mirror, ThreadId process, const RealFile& file,
                        const Access& access);
PlannedWrite write_bytes(Mirror& mirror, ThreadId process, RealFile& file, const Access& access,
                         std::string bytes);
// Answers the thread's call with the size, after the sync that the write may need.
void finish_write(Mirror& mirror, Thread& thread, const RealFile& file, int descriptor,
                  const PlannedWrite& write);
void fail_read_by_chance(Mirror& mirror, const RealFile& file, std::optional<off_t> offset);

}  // namespace plumbline::supervisor
