// Shared mappings of files.
//
// Invariant: the Mirror watches the pages of each file that a process may write through a mapping.

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <utility>
#include <vector>

#include "sim/linux/files/file_model.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

struct MappedRange {
  std::string path;
  ino_t inode;
  off_t from;  // in the file
  off_t to;
  bool is_writable;
};

// The parts of shared mappings within the range that the call begins with.
std::vector<MappedRange> mapped_ranges(const Thread& thread, const Call& call) {
  const Word first = call.args[0];
  const Word last = first + (call.args[1] + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  std::vector<MappedRange> ranges;
  std::ifstream maps(fmt::format("/proc/{}/maps", thread.tid()));
  Word from = 0, to = 0, offset = 0;
  ino_t inode = 0;
  char dash = 0;
  for (std::string rights, device, rest;
       std::getline(maps >> std::hex >> from >> dash >> to >> rights >> offset >> device >>
                        std::dec >> inode,
                    rest) &&
       from < last;) {
    const std::size_t slash = rest.find('/');
    if (!rights.ends_with('s') || slash == std::string::npos || to <= first) continue;
    ranges.push_back(
        {rest.substr(slash), inode, static_cast<off_t>(offset + std::max(first, from) - from),
         static_cast<off_t>(offset + std::min(last, to) - from), rights.contains('w')});
  }
  return ranges;
}

// The file may have lost the name under which it was mapped.
RealFile file_of(const Mirror& mirror, const MappedRange& range) {
  RealFile file = find_file(range.path);
  return file.exists() || !mirror.is_below_disk(range.path) ? std::move(file)
                                                            : mirror.find_held(range.inode);
}

// One after another, like the kernel.
void sync_ranges(Mirror& mirror, Thread& thread, std::vector<MappedRange> ranges) {
  while (!ranges.empty()) {
    const MappedRange range = std::move(ranges.front());
    ranges.erase(ranges.begin());
    RealFile file = file_of(mirror, range);
    if (!mirror.is_on_disk(file)) continue;
    if (range.is_writable) mirror.touch(file);  // Linux does so at a store, which has no stop
    const auto go_on = [&mirror, &thread, ranges](const file_note::Done& done) {
      fail_unless(!done.has_failed, EIO);
      sync_ranges(mirror, thread, ranges);
    };
    return mirror.request_sync(file, {.is_data_only = true, .from = range.from, .to = range.to},
                               mirror.hold(thread, go_on));
  }
}

void map(Mirror& mirror, bool& has_read_only_mapping, Thread& thread, const Call& call) {
  // mremap can enlarge a mapping unseen.
  if ((call.args[3] & MAP_ANONYMOUS) == 0) thread.prepare_unseen_read(call.int_arg(4));
  const long address = attempt_mapping(mirror.program, thread, call);
  if (address < 0 || (call.args[3] & MAP_SHARED) == 0) return;
  const RealFile file = find_file(mirror.program, thread, call, {.folder = 4});
  if (file.record == nullptr) return;
  mirror.prepare_read(file, static_cast<std::int64_t>(call.args[5]), call.args[1]);
  if (call.args[2] & PROT_WRITE) return mirror.watch_pages(file);
  has_read_only_mapping = true;
}

// mremap and fork move mappings unseen, so only the process's present ones can tell.
void make_writable(Mirror& mirror, bool has_read_only_mapping, const Thread& thread,
                   const Call& call) {
  mirror.program.scheduler.make_call_instant();
  if (!has_read_only_mapping) return;
  for (const MappedRange& range : mapped_ranges(thread, call))
    mirror.watch_pages(file_of(mirror, range));
}

void remove_pages(Mirror& mirror, Thread& thread, const Call& call) {
  if (thread.complete(call) != 0) return;
  for (const MappedRange& range : mapped_ranges(thread, call)) {
    const RealFile file = file_of(mirror, range);
    if (mirror.id_of(file) != 0) punch_hole(mirror, file, range.from, range.to);
  }
}

}  // namespace

bool handle_mapping_call(Mirror& mirror, bool& has_read_only_mapping, Thread& thread,
                         const Call& call) {
  switch (call.number) {
    case SYS_mmap: map(mirror, has_read_only_mapping, thread, call); break;
    case SYS_mprotect:
    case SYS_pkey_mprotect: make_writable(mirror, has_read_only_mapping, thread, call); break;
    case SYS_madvise:
      if (call.int_arg(2) == MADV_FREE) {
        // Otherwise the load of the machine would decide when the pages go.
        mirror.program.scheduler.make_call_instant();
        if (thread.attempt(call) == 0) thread.attempt_next(call.with(2, MADV_DONTNEED));
        break;
      }
      if (call.int_arg(2) != MADV_REMOVE) return false;
      remove_pages(mirror, thread, call);
      break;
    case SYS_msync:
      if ((call.args[2] & MS_SYNC) != 0 && thread.attempt(call) == 0)
        sync_ranges(mirror, thread, mapped_ranges(thread, call));
      break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
