#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/partition/placement/registry.h"
#include "nodes/partition/planner/limits.h"

namespace plumbline::planner {

enum class Health : std::uint8_t {
  kUp,
  kSilent,
  kDead,  // silent for Limits::rebuild_after
};

struct NodeReport {
  std::uint32_t node = 0;
  std::uint32_t member = 0;
  std::string zone = {};  // empty: the node is a zone of its own
  Health health = Health::kUp;
  std::uint64_t free_bytes = UINT64_MAX;
  std::int64_t credit_bytes = INT64_MAX;  // a move may begin while this is positive
  std::uint64_t room = 0;                 // it can take so much if it uses its reserve
};

struct GroupReport {
  std::uint32_t group = 0;
  std::uint64_t version = 0;  // the report counts only for this version of the group
  std::uint32_t leader = 0;   // a node
  std::optional<std::uint64_t> bytes = {};
  std::uint64_t binlog_bytes = 0;
  Bytes middle = {};
  bool is_fresh = false;    // little was written since `bytes` were counted
  bool is_idle = false;     // it has had no write for Limits::settle_time
  bool is_settled = false;  // it has not moved for that time
  bool may_transfer = true;
};

// What the planner knows beside the registry.
struct Survey {
  Limits limits = {};
  std::size_t replicas = 3;              // that each partition shall have at least
  std::vector<NodeReport> nodes = {};    // all members
  std::vector<GroupReport> groups = {};  // sorted by group
  std::uint32_t last_group = 0;          // that a node has reported
};

// In the order of their priority.
enum class Reason : std::uint8_t {
  kRebuild,
  kGrow,
  kDrain,
  kZone,
  kSplit,
  kMerge,
  kGather,  // a move that a merge needs
  kBalance,
  kLead,
};

struct Step {
  Reason reason = Reason::kRebuild;
  mkv::Shape shape = {};
  std::optional<mkv::Job> job = {};  // nothing: a transfer of leadership
  std::uint32_t from = 0;            // nodes
  std::uint32_t to = 0;
  std::uint32_t leader = 0;
  std::uint64_t copied_bytes = 0;
};

// Why a group cannot get a step that it needs.
enum class Obstacle : std::uint8_t { kNoMajority, kNoNode, kNoLog, kUnlistedGroup, kIndivisible };

struct Plan {
  std::vector<Step> steps;
  bool is_held_back = false;  // further steps wait for the limits
  // The pointers are valid until the registry changes.
  std::map<Obstacle, std::vector<const mkv::Placement*>> obstacles;
  std::vector<mkv::PlanResponse::Load> loads;  // before the steps
  std::size_t unmeasured = 0;                  // groups without a fresh size
};

// The next steps. They are about different groups, and may run at the same time.
Plan make_plan(const placement::Registry& registry, const Survey& survey);

// For people.
mkv::PlanResponse::Step explain(const Step& step);
mkv::PlanResponse explain(const Plan& plan, const placement::Registry& registry);

}  // namespace plumbline::planner
