#include "scenarios/stores/ring/ring_contract.h"

#include <algorithm>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/raft/replica_system.h"

namespace plumbline::scenarios {
namespace {

// The operator makes these only while all other nodes have their data.
bool is_planned_loss(const Fault& fault) {
  return fault.kind == FaultKind::kWipeAndRejoin || family_of(fault.kind) == FaultFamily::kOperator;
}

bool is_sudden_loss(const Fault& fault) { return may_cost_the_node(fault.kind); }

bool is_any_loss(const Fault& fault) { return is_planned_loss(fault) || is_sudden_loss(fault); }

bool is_change_of_members(const Fault& fault) {
  return family_of(fault.kind) == FaultFamily::kMembership;
}

void remove_losses(Scenario& drawn) {
  std::erase_if(drawn.faults, is_any_loss);
  drawn.options["memory_node"] = 0;
}

// The smallest quorums that overlap leave no copy to spare.
void fit_quorums(Scenario& drawn) {
  const std::int64_t copies = drawn.option("copies");
  const std::int64_t write = std::min(drawn.option("write_quorum"), copies);
  drawn.options["write_quorum"] = write;
  drawn.options["read_quorum"] = copies - write + 1;
  if (write == 1) remove_losses(drawn);
  if (write == 1 || write == copies) {
    std::erase_if(drawn.faults, [](const Fault& fault) { return fault.stays; });
  }
}

// A refill or a change may wait for any node, and a new ring waits for all.
void fit_staying(Scenario& drawn) {
  constexpr Duration kFounding = milliseconds(1500);
  std::erase_if(drawn.faults,
                [&](const Fault& fault) { return fault.stays && fault.at < kFounding; });
  const auto first = std::ranges::find(drawn.faults, true, &Fault::stays);
  if (first == drawn.faults.end() || give_up_progress(drawn)) return;
  std::erase_if(drawn.faults, [&, id = first->id](const Fault& fault) {
    return (fault.stays && fault.id != id) || fault.at < kFounding || is_change_of_members(fault);
  });
  remove_losses(drawn);
  if (drawn.option("discovery") > 0) drawn.options["weights"] = 1;
}

// An old copy is noticed only if the other nodes answer in time.
void fit_old_copies(Scenario& drawn) {
  std::erase_if(drawn.faults, [](const Fault& fault) {
    const FaultFamily family = family_of(fault.kind);
    return family != FaultFamily::kClock && family != FaultFamily::kClient &&
           fault.kind != FaultKind::kOldCopy && fault.kind != FaultKind::kEmptied &&
           fault.kind != FaultKind::kDuplicate && fault.kind != FaultKind::kAddMember;
  });
  drawn.network.loss_ppm = drawn.network.slow_ppm = 0;
  drawn.options["old_starts"] = 0;
}

// One disk must be refilled before the next is lost, and damage may go unnoticed for long. So
// either all losses are planned, or all strike one node. The first loss decides.
void fit_losses(Scenario& drawn) {
  const auto last = static_cast<std::uint32_t>(drawn.cluster.nodes.low);
  for (Fault& fault : drawn.faults) {
    if (!is_any_loss(fault)) continue;
    fault.nodes.resize(1);
    if (fault.nodes.front() <= drawn.option("discovery")) fault.nodes = {last};
  }
  const auto found = std::ranges::find_if(drawn.faults, is_any_loss);
  if (found == drawn.faults.end()) return;
  const Fault first = *found;
  drawn.options["memory_node"] = 0;
  if (first.kind == FaultKind::kOldCopy) return fit_old_copies(drawn);
  std::erase_if(drawn.faults, [&](const Fault& fault) {
    if (is_sudden_loss(first)) return is_planned_loss(fault);
    // The operator cannot see that a node runs on a wrong disk, or will miss a file.
    const bool is_wipe = fault.kind == FaultKind::kWipeAndRejoin;
    return is_sudden_loss(fault) || fault.kind == FaultKind::kOldCopy ||
           (is_planned_loss(fault) && is_wipe != (first.kind == FaultKind::kWipeAndRejoin));
  });
  for (Fault& fault : drawn.faults) {
    if (is_sudden_loss(fault)) fault.nodes = first.nodes;
  }
}

// A disk that drops several writes in a row can look like an intact old copy. And damage to a call
// never strikes a node that has left the ring.
void fit_damaged_calls(Scenario& drawn) {
  const auto damages_calls = [](const Fault& fault) {
    return damages(fault.kind) && fault.kind != FaultKind::kBitRot;
  };
  const auto first = std::ranges::find_if(drawn.faults, damages_calls);
  if (first == drawn.faults.end()) return;
  first->amount = 1;
  std::erase_if(drawn.faults, [&, id = first->id](const Fault& fault) {
    return (damages_calls(fault) && fault.id != id) || fault.kind == FaultKind::kReplaceMember;
  });
}

// The operator waits for the discovery, or for all nodes, and gives up soon after the last fault.
void give_operator_time(Scenario& drawn) {
  constexpr std::int64_t kOperatorMs = 3'000;
  if (std::ranges::any_of(drawn.faults, is_change_of_members) ||
      std::ranges::any_of(drawn.faults, is_planned_loss)) {
    drawn.duration_ms += kOperatorMs;
  }
}

}  // namespace

void keep_ring_contract(Scenario& drawn) {
  if (drawn.option("contract") == 0) return;
  fit_quorums(drawn);
  fit_staying(drawn);
  fit_losses(drawn);
  fit_damaged_calls(drawn);
  give_operator_time(drawn);
}

}  // namespace plumbline::scenarios
