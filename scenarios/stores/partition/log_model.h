#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/partition/pipeline/apply.h"
#include "scenarios/stores/partition/row_history.h"

namespace plumbline::scenarios::reference {

// A request that has succeeded in one entry, or by two-phase commit.
struct Execution {
  struct OfKey {
    std::shared_ptr<const mkv::Shape> shape;
    std::vector<mkv::Operation> operations;
    std::vector<mkv::Row> results;
  };
  std::map<Bytes, OfKey> keys;
  std::uint64_t etag = 0;
  LogIndex index;  // zero after two-phase commit
};

// A group from one tick on.
struct Frame {
  Tick since = 0;
  std::shared_ptr<const mkv::Shape> shape;
  std::uint64_t timestamp = 0;
  std::uint64_t round = 0;
  std::uint64_t position = 0;
  std::uint64_t dropped = 0;
  // By position. All frames of a partition share them.
  std::shared_ptr<std::map<std::uint64_t, mkv::Change>> changes =
      std::make_shared<std::map<std::uint64_t, mkv::Change>>();
};

// The whole store as one map with one table of locks, which no split or merge has to hand over. It
// executes each entry of each group, and compares the reply, the change and the ledger.
// REQUIRES: all partitions have a log.
class LogModel {
 public:
  LogModel(Fail fail, std::function<void(const Execution&)> on_execution);

  // Call it once for each entry. `state` is the one after the command.
  void apply(LogIndex index, const mkv::GroupState& state, const mkv::Command& command,
             const pipeline::Effects& effects);
  // REQUIRES: the promoted replica has all committed entries.
  void expect_promotion(const mkv::Step& step);

  Tick now() const { return tick_; }
  const RowHistory& rows() const { return rows_; }
  // Of the group that had the key then.
  const Frame& frame_of(const Bytes& key, Tick tick) const;
  // The last frame up to the shape's version. Null before the group's first change.
  const Frame* find_group(const mkv::Shape& shape) const;
  // All that any group has had.
  const std::vector<std::shared_ptr<const mkv::Shape>>& shapes() const { return shapes_; }
  bool has_promotions() const { return !promotions_.empty(); }

 private:
  struct Entry {
    LogIndex index;
    const mkv::GroupState& state;
    const mkv::Command& command;
    const pipeline::Effects& effects;
    Frame& group;
    std::map<Bytes, mkv::Row> writes = {};  // that its change must have
    bool moves_end = false;
  };
  struct Transaction {
    Bytes primary;
    std::uint64_t round = 0;
    std::map<Bytes, std::optional<mkv::Row>> locks;  // with the row that a commit writes
    Execution execution;
    bool is_recorded = false;  // its commit is not forgotten yet
  };
  struct Promotion {
    std::uint32_t former = 0;
    std::shared_ptr<const mkv::Shape> shape;
  };

  void require(const Entry& entry, bool holds, const char* otherwise) const;
  Frame& begin_group(std::uint32_t group);
  std::shared_ptr<const mkv::Shape> keep(const mkv::Shape& shape);
  bool is_blocked(const mkv::Operation& operation) const;
  bool admits(const Entry& entry) const;
  void execute(Entry& entry);
  void vote(const Entry& entry, const Evaluation& result);
  void conclude(Entry& entry);
  std::uint64_t decide(Entry& entry, Transaction& txn);
  void reshape(Entry& entry);
  void record_change(Entry& entry);
  void check_state(const Entry& entry, const mkv::GroupState& state) const;

  Fail fail_;
  std::function<void(const Execution&)> on_execution_;
  Tick tick_ = 0;
  RowHistory rows_;
  std::map<std::uint32_t, Frame> groups_;
  std::vector<Frame> frames_;
  std::vector<std::shared_ptr<const mkv::Shape>> shapes_;
  std::map<Bytes, Transaction> open_;
  std::map<Bytes, std::uint64_t> decisions_;
  std::map<std::uint32_t, Promotion> promotions_;  // by new group
};

}  // namespace plumbline::scenarios::reference
