#include "scenarios/system/own_system.h"

#include "scenarios/spec/fault_kinds.h"

namespace plumbline::scenarios {
namespace {

std::optional<std::string> mistake_in_check(const checker::CheckOptions& check) {
  if (check.own_model && (check.own_model->name.empty() || !check.own_model->step)) {
    return "check.own_model needs a name and a step function";
  }
  if (check.own_model && !check.model.empty()) {
    return "check has both model and own_model; set only one of them";
  }
  for (const checker::OwnCheck& own : check.own_checks) {
    if (own.name.empty() || !own.violation) return "check.own_checks need a name and a function";
  }
  const checker::Status known = checker::check_names(check);
  if (!known) return "check has an " + known.problem().reason;
  return std::nullopt;
}

}  // namespace

const char* missing_hook(const System& system, FaultKind kind) {
  switch (kind) {
    case FaultKind::kLeaderHunt: return system.leader_term ? nullptr : "leader_term";
    case FaultKind::kTransferLeadership:
      return system.transfer_leadership ? nullptr : "transfer_leadership";
    case FaultKind::kAddMember:
    case FaultKind::kRemoveMember:
    case FaultKind::kReplaceMember:
    case FaultKind::kWipeAndRejoin: return system.members.list ? nullptr : "members";
    case FaultKind::kPromoteMember:
      return system.members.add_learner ? nullptr : "members.add_learner";
    default: return nullptr;
  }
}

bool can_simulate(const System& system, FaultKind kind) {
  const bool needs_other_store = kind == FaultKind::kOtherDisk || kind == FaultKind::kSiblingDisk;
  return !needs_other_store && kind != FaultKind::kPreempt && missing_hook(system, kind) == nullptr;
}

std::vector<FaultKind> ordinary_faults(const System& system) {
  std::vector<FaultKind> kinds;
  for (const FaultShape& shape : fault_shapes()) {
    const FaultKind kind = shape.kind;
    const bool harms_disk = kind == FaultKind::kWipeAndRejoin ||
                            (shape.family == FaultFamily::kDisk && kind != FaultKind::kDiskSlow);
    if (is_drawn_unnamed(kind) && !harms_disk && can_simulate(system, kind)) kinds.push_back(kind);
  }
  return kinds;
}

std::optional<std::string> mistake_in(const System& system) {
  const auto& [list, add_voter, remove, add_learner] = system.members;
  if ((list || add_voter || remove || add_learner) && !(list && add_voter && remove)) {
    return "members needs all of list, add_voter and remove";
  }
  if ((list || system.transfer_leadership) && !system.leader_term) {
    return "leader_term is not set, but members and transfer_leadership need it";
  }
  return mistake_in_check(system.check);
}

}  // namespace plumbline::scenarios
