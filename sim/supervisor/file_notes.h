#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "sim/supervisor/host_protocol.h"

namespace plumbline::programs::supervisor {

// `id` numbers a file within one incarnation, and `text` is a path on the simulated disk. A note
// about a directory has its path, and the id 0.
enum class FileVerb : std::uint8_t {
  // In both directions: the supervisor reports changes, and the simulator restores files at boot.
  kCreate,   // id, text; a: the type, as in st_mode; bytes: durable contents, or a link's target
  kLink,     // id, text
  kWrite,    // id, bytes; a: the offset
  kResize,   // id; a: the size
  kReserve,  // id; a: the size up to which the file has space
  kMode,     // id or text; a: st_mode; b: the flags of chattr
  kOwner,    // id or text; a: the user; b: the group
  kTime,     // id or text; a: of the last change, in nanoseconds

  // To the simulator.
  kPage,         // like kWrite, for a page of a mapping that may have changed
  kRemove,       // text
  kRename,       // text; bytes: the new path
  kForget,       // id: the file has no name any more
  kFull,         // id or text
  kReadFailed,   // id; a: the offset
  kWriteFailed,  // id; a: the offset; b: the size
  kStrayWrite,   // text: the absolute path of a file that no loss of power reaches
  // From here on, thread `b` waits for kDone.
  kSync,  // id or text; a: 1 for fdatasync
  kSyncAll,
  kSyncServers,   // from a client; a: the server, or 0 for all
  kBeforeRename,  // text
  kAfterRename,   // text

  // To the supervisor.
  kDone,    // id: the thread; a: 1 if the call has failed
  kSpace,   // a: the capacity in bytes; b: 1 if the disk is full
  kErrors,  // of a million reads, `a` fail; of a million writes, `b`
};

inline Note file_note(FileVerb verb, std::uint64_t id, std::string text = {}, std::int64_t a = 0,
                      std::int64_t b = 0, std::string bytes = {}) {
  return {Note::Topic::kFiles, static_cast<std::uint8_t>(verb), id, a, b, std::move(text),
          std::move(bytes)};
}

}  // namespace plumbline::programs::supervisor
