#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "nodes/partition/client/backup.h"
#include "nodes/partition/pipeline/apply.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/world/disk.h"
#include "scenarios/run/violation.h"
#include "scenarios/stores/partition/binlog_judge.h"
#include "scenarios/stores/partition/control_judge.h"
#include "scenarios/stores/partition/data_judge.h"

namespace plumbline::scenarios {

// The invariants of partitions, over all groups. It sees each entry when the first replica applies
// it, and remembers what the nodes forget.
class PartitionAudit {
 public:
  // The model of the rows needs partitions with logs.
  explicit PartitionAudit(bool has_logs = true) : has_logs_(has_logs) {}
  PartitionAudit(const PartitionAudit&) = delete;
  PartitionAudit& operator=(const PartitionAudit&) = delete;

  void applied(LogIndex index, const mkv::GroupState& state, const mkv::Command& command,
               const pipeline::Effects& effects);
  void check_registry(const placement::Registry& registry);
  void check_exports(Disk& disk);
  // If the snapshot appears, it must be at this position, and have all commits up to the tick.
  void expect_export(const std::string& name, const mkv::Position& position, reference::Tick since);
  // The range must have been empty at some time since the tick.
  void check_purged(const mkv::RmPartRequest& range, reference::Tick since);
  void fail(const char* property, std::string sentence);

  reference::ControlJudge& control() { return control_; }
  const reference::BinlogJudge& binlogs() const { return binlogs_; }
  // Both are null without logs.
  reference::DataJudge* data() { return has_logs_ ? &data_ : nullptr; }
  const reference::LogModel* model() const { return has_logs_ ? &model_ : nullptr; }

  // Without time and event.
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  struct Seen {
    LogIndex applied;
    mkv::Shape shape;
    std::uint64_t timestamp = 0;
    std::set<Bytes> prepared;
    std::map<std::string, std::uint64_t> arrivals;  // the last number of kSlowStage, by node
  };

  void remember(const mkv::GroupState& state);
  void check_owner(const mkv::Shape& shape);
  void check_change(const mkv::Shape& shape, const mkv::Change& change);
  void check_decision(const Bytes& id, std::uint64_t decision, const mkv::Shape& shape);
  void check_order(Seen& seen, const mkv::Command& command);
  bool is_exact(const partition::Manifest& manifest, const std::string& lines) const;
  bool is_as_promised(const std::string& name, const partition::Manifest& manifest) const;

  std::map<std::uint32_t, Seen> groups_;
  std::map<Bytes, std::uint64_t> decisions_;
  std::map<Bytes, std::uint64_t> timestamps_;  // of the last change of each key
  std::map<std::string, std::pair<mkv::Position, reference::Tick>> exports_;
  std::set<std::uint32_t> replaced_;  // groups that a promotion or a reset ends
  std::optional<Violation> violation_;
  bool has_logs_;
  reference::Fail fail_ = [this](const char* property, std::string sentence) {
    fail(property, std::move(sentence));
  };
  reference::LogModel model_{fail_, [this](const auto& done) { data_.note_execution(done); }};
  reference::DataJudge data_{fail_, model_};
  reference::ControlJudge control_{fail_};
  reference::BinlogJudge binlogs_{fail_};
};

}  // namespace plumbline::scenarios
