#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "scenarios/run/reasons.h"

// The reasons for refusals that all stores share.
namespace plumbline::scenarios {

// For Facts::flags. No observer sets kAtConnectionLimit and kHasBacklog any more.
enum FactFlag : std::uint32_t {
  kAtConnectionLimit = 1 << 0,
  kHasOtherDisk = 1 << 1,
  kLacksSpace = 1 << 2,
  kHasBacklog = 1 << 3,
  kHasIdentity = 1 << 4,
  kIsVoter = 1 << 5,
  kIsLeader = 1 << 6,
  kChangesMembers = 1 << 7,
  kHasLaggard = 1 << 8,
  kIsStopping = 1 << 9,
  kHasBadDisk = 1 << 10,
  kGetsSnapshot = 1 << 11,
  kIsFull = 1 << 12,
  kFirstFlagOfStore = 1 << 16,
};

// For System::reasons: the shared ones, and those of one store.
std::shared_ptr<const Reasons> with_shared_reasons(Reasons own = {});

// Predicates for the answers of single stores.
bool was_disk_full(const Refused& refused);
bool was_unavailable(const Refused& refused);

// For Reasons::has_model. These workloads compare each declined request with their own models. In
// the others, only why::kByModel and these reasons reach a checker or a referee.
std::function<bool(const Refused&)> judged_by_models(std::vector<std::string> workloads,
                                                     std::vector<Why> reasons = {});

// A client calls this if a change was refused, although the members that it has just listed allow
// it. The members must then have changed.
void report_unforeseen_refusal(const Server& server, const std::string& answer);

}  // namespace plumbline::scenarios
