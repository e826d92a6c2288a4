#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/log/recovery.h"

namespace plumbline::scenarios {

// Follows a log from where a recovery has ended. The cost of a look depends on
// what was appended since the last one, and not on the length of the log.
class LogTail {
 public:
  explicit LogTail(const log::Recovered& recovered);

  // The new records of all groups, up to the first that cannot be read. `image` must never wait.
  std::vector<log::Record> read_on(Disk& image);

 private:
  void read_segment_on(Disk& image, std::vector<log::Record>& records);
  bool enter_next_segment(Disk& image);

  std::string path_;
  log::SegmentHeader header_;
  std::uint64_t end_;  // of the last record that was read
  log::RecordNumber next_;
};

}  // namespace plumbline::scenarios
