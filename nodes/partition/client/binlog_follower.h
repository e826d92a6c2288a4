#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "nodes/partition/client/client.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::partition {

// In this file, kIo means that the call may be repeated, and kNotFound that the changes are not
// kept. After kInvalid, the range cannot be followed.

// Sends the request with Client::binlog().
using ReadBinlog = std::function<Outcome(const mkv::BinlogRequest&)>;

// A page from the place on. A birth of 0 stands for any.
Result<mkv::Response> read_binlog_page(const ReadBinlog& read, const mkv::BinlogPlace& from);

// The earliest cursor from which each key of the range can be followed without a gap.
// `ranges` is the result of Client::list_ranges().
Result<mkv::BinlogCursor> find_oldest_cursor(const ReadBinlog& read,
                                             const std::vector<mkv::Partition>& ranges,
                                             placement::Range range);

// Whether its lanes cover its range.
bool is_valid(const mkv::BinlogCursor& cursor);

// Reads the changes of a range of keys through splits, merges and moves. Each change comes once,
// and those of one key come in their order.
class BinlogFollower {
 public:
  // Receives the rows of a change that are in the range. After an error, the change comes again.
  using Take = std::function<Status(std::uint64_t partition, const mkv::Change&)>;

  // REQUIRES: the cursor is valid.
  explicit BinlogFollower(const mkv::BinlogCursor& cursor);

  // Reads a page of each partition. Returns false if it has all changes from before the call.
  Result<bool> advance(const ReadBinlog& read, const Take& take);
  // An earlier reader has taken this change after it saved the cursor. Call it in their order.
  void skip(std::uint64_t partition, std::uint64_t position);
  mkv::BinlogCursor cursor() const;

 private:
  using Lane = mkv::BinlogCursor::Lane;

  Result<bool> advance(Lane& lane, const ReadBinlog& read, const Take& take);
  Status deliver(std::uint64_t partition, mkv::Change change, const Take& take);
  bool pass_turn(Lane& lane, const mkv::Change& change);
  void add_lane(const mkv::BinlogPlace& next, const Bytes& end);
  placement::Range range() const { return {start_, end_}; }

  Bytes start_;
  Bytes end_;
  std::map<Bytes, Lane> lanes_;                   // by start
  std::map<std::uint64_t, std::uint64_t> taken_;  // positions, by partition
  std::uint64_t store_ = 0;
};

}  // namespace plumbline::partition
