#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "network/partition/messages.pb.h"
#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/partition/client/binlog_follower.h"

namespace plumbline::partition {

// Snapshots and binlogs as other programs read them (docs/stores/partitions.md).

inline constexpr const char* kExportsFolder = "exports";
inline constexpr const char* kManifestFile = "manifest.json";
inline constexpr const char* kRowsFile = "rows.jsonl";

struct Manifest {
  std::uint64_t partition = 0;
  Bytes start;
  Bytes end;
  std::uint64_t position = 0;  // of the last change that the rows have
  std::uint64_t timestamp = 0;
  std::uint64_t bytes = 0;  // of the rows' file, as is the checksum
  std::uint32_t crc32c = 0;
};

// Each makes one line of JSON, with its line feed.
std::string to_line(const Manifest& manifest);
std::string to_line(const mkv::Row& row);
std::string to_line(std::uint64_t partition, const mkv::Change& change);
std::string to_line(const mkv::BinlogCursor& cursor);

// Errors: kInvalid; kCorrupt if the manifest's own checksum differs.
Result<Manifest> parse_manifest(std::string_view line);
Result<mkv::Row> parse_row(std::string_view line);

// Moves `reached` over the next line of a binlog. Returns the change, or an empty one if `reached`
// has it already. Errors: kInvalid, also after a gap or a merge, and for another partition.
Result<mkv::Change> continue_with(Manifest& reached, std::string_view line);

// Brings all keys of a snapshot up to date with the output of `plumbctl binlog`. The output for a
// range follows splits and merges. That for one partition does not, and is refused if it has any.
class BinlogReplay {
 public:
  explicit BinlogReplay(const Manifest& snapshot) : snapshot_(snapshot), reached_(snapshot) {}

  // Returns the rows of the next line that the snapshot lacks. Errors: kInvalid.
  Result<mkv::Change> take(std::string_view line);
  // After the last line: how far the snapshot's partition has come. Errors: kInvalid.
  Result<Manifest> finish() const;

 private:
  Status take_cursor(std::string_view line);

  const Manifest snapshot_;
  Manifest reached_;
  bool follows_range_ = false;
  bool begins_in_time_ = false;
};

// Takes the next line of what a follower has printed, so that `follower` continues after it. The
// first cursor creates the follower. Errors: kInvalid.
Status resume_after(std::optional<BinlogFollower>& follower, std::string_view line);

}  // namespace plumbline::partition
