#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/partition/pipeline/apply.h"
#include "scenarios/stores/partition/reference.h"

namespace plumbline::scenarios::reference {

// Judges readers that follow a range of keys. Each must receive the changes of each key in their
// order, from some change on, without a gap.
class BinlogJudge {
 public:
  using Counts = std::map<Bytes, std::size_t>;  // of changes, by key

  struct Reader {
    Bytes start;
    Bytes end;
    Counts passed = {};    // with the changes before its first one
    Counts optional = {};  // it need not receive these
  };

  explicit BinlogJudge(Fail fail) : fail_(std::move(fail)) {}

  // Call it once for each entry. `state` is the one after the command.
  void apply(const mkv::GroupState& state, const mkv::Command& command,
             const pipeline::Effects& effects);
  Counts counts() const;

  void begin(Reader& reader) const;
  void receive(Reader& reader, const mkv::Change& change) const;
  // The reader claims to have all changes that there were at the time of `earlier`.
  void check_complete(Reader& reader, const Counts& earlier) const;
  // The reader cannot go on.
  void check_gap(const std::string& why) const;

 private:
  Fail fail_;
  std::map<Bytes, std::vector<std::pair<std::uint64_t, mkv::Row>>> changes_;  // with timestamps
  std::uint64_t count_ = 0;                                                   // of all groups
  bool keeps_all_ = true;  // no binlog has dropped a change, or lacks a link
};

}  // namespace plumbline::scenarios::reference
