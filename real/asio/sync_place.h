#pragma once

#include <cstdint>
#include <utility>

#include "nodes/base/time.h"

namespace plumbline::real {

// Decides whether the event loop itself syncs a file. On a fast device, the two changes of threads
// take as long as the sync. The loop hears nobody meanwhile, so it syncs only if the device has
// been fast for a while, there is little to write, and at most one client is active.
class SyncPlace {
 public:
  // `client_reads` counts all reads from clients since the start.
  bool is_on_loop(std::uint64_t unsynced_bytes, std::uint64_t client_reads) {
    const std::uint64_t reads = client_reads - std::exchange(client_reads_, client_reads);
    return owed_ == 0 && unsynced_bytes <= kBytesMax && reads <= kReadsOfOneClient;
  }

  // The longer a sync has taken, the more fast ones must follow.
  void note_sync(Duration time) {
    const std::int64_t owed = time < kFast ? 0 : time.ns / kFast.ns * kFastInARow;
    owed_ = owed >= owed_ ? owed : owed_ - 1;
  }

 private:
  static constexpr Duration kFast = milliseconds(1);
  static constexpr std::int64_t kFastInARow = 8;
  static constexpr std::uint64_t kBytesMax = 16 << 10;
  static constexpr std::uint64_t kReadsOfOneClient = 3;  // headers, message, and an acknowledgement

  std::int64_t owed_ = 8 * kFastInARow;
  std::uint64_t client_reads_ = 0;
};

}  // namespace plumbline::real
