#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "nodes/partition/host/parts.h"

namespace plumbline::partition {

// Commands of one replica that take effect together. Until commit() they change only a copy. A
// replica has one batch at a time: this is the partition's logical thread (R-mkv-11).
class Batch {
 public:
  // Suspends until the replica has no other batch.
  Batch(Yield& yield, Parts& parts, std::shared_ptr<Part> part);
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

  // `index` is zero for a command that is not logged. Errors: those of the store.
  Result<mkv::Reply> apply(Yield& yield, LogIndex index, const mkv::Command& command);
  // A new group with only this replica takes over the rows, and this group ends.
  void promote(const mkv::Step& step);
  // Ends the batch. Repeat it after kNoSpace.
  Status commit(Yield& yield);
  // The same, but it waits for space, and halts the node after other errors.
  void commit_or_halt(Yield& yield);

  mkv::Record& record() { return record_; }

 private:
  struct Child {
    mkv::Record record;
    bool campaigns = false;
  };

  void deal_merged_binlogs(std::size_t first_child);
  void write(const mkv::Change& change);
  void split(const mkv::Command& command, std::vector<mkv::GroupState> children);
  void drop_binlog();
  void close(const mkv::Step& step);
  Status sweep(Yield& yield);
  void publish();

  Parts& parts_;
  std::shared_ptr<Part> part_;
  mkv::Record record_;
  Amount written_;  // for the part, when views have the rows
  state_store::Writes writes_;
  std::vector<Child> children_;
  std::vector<GroupId> absorbed_;
  std::vector<Span> dropped_;
  bool published_ = false;
};

// Nothing unless it is a command for a partition, of this version, with what its kind needs.
std::optional<mkv::Command> decode_command(BytesView bytes);
// Whether a node takes this command although its disk is full.
bool frees_space(BytesView bytes);

}  // namespace plumbline::partition
