#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/partition/client/backup.h"
#include "nodes/partition/pipeline/apply.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/world/disk.h"
#include "scenarios/run/violation.h"

namespace plumbline::scenarios {

// The invariants of partitions, over all groups. It sees each entry when the first replica applies
// it, and remembers what the nodes forget.
class PartitionAudit {
 public:
  void applied(LogIndex index, const mkv::GroupState& state, const mkv::Command& command,
               const pipeline::Effects& effects);
  void check_registry(const placement::Registry& registry);
  void check_exports(Disk& disk);
  void fail(const char* property, std::string sentence);

  // Without time and event.
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  struct Seen {
    LogIndex applied;
    mkv::Shape shape;
    std::uint64_t timestamp = 0;
    std::set<Bytes> prepared;
  };

  void remember(const mkv::GroupState& state);
  void check_owner(const mkv::Shape& shape);
  void check_change(const mkv::Shape& shape, const mkv::Change& change);
  void check_decision(const Bytes& id, std::uint64_t decision, const mkv::Shape& shape);
  std::string rows_at(const partition::Manifest& manifest) const;

  std::map<std::uint32_t, Seen> groups_;
  std::map<Bytes, std::uint64_t> decisions_;
  std::map<Bytes, std::map<std::uint64_t, mkv::Row>> versions_;  // by key and timestamp
  std::optional<Violation> violation_;
};

}  // namespace plumbline::scenarios
