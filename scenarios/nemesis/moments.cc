#include "scenarios/cluster/moments.h"

#include "scenarios/nemesis/registry.h"

namespace plumbline::scenarios {
namespace {

// Whether the fault meets anything shows only later.
bool start_moments(Torment& torment, const Fault& fault) {
  Moments* const moments = torment.cluster().moments();
  moments->begin(fault);
  torment.undo_by(torment.ends_at(fault.id), [moments, id = fault.id] { moments->end(id); });
  return false;
}

bool met_a_moment(const Torment& torment, const Fault& fault) {
  return !torment.moments()->met_by(fault.id).empty();
}

constexpr NemesisEntry kMomentNemeses[] = {
    {FaultKind::kStall, start_moments, met_a_moment},
    {FaultKind::kUnusualPath, start_moments, met_a_moment},
    {FaultKind::kLateMessage, start_moments, met_a_moment},
    {FaultKind::kLateDuplicate, start_moments, met_a_moment},
    {FaultKind::kLostAnswer, start_moments, met_a_moment},
    {FaultKind::kPreempt, start_moments, met_a_moment},
};

}  // namespace

std::span<const NemesisEntry> moment_nemeses() { return kMomentNemeses; }

}  // namespace plumbline::scenarios
