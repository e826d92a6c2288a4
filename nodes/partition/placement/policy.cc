#include "nodes/partition/placement/policy.h"

#include <array>
#include <cstddef>

#include "nodes/partition/placement/range.h"

namespace plumbline::placement {
namespace {

constexpr std::array<Guarantee, mkv::Policy_ARRAYSIZE> kGuarantees{{
    {.name = "raft", .replicated = true, .survives_restart = true, .votes = true},
    {.name = "two-phase", .replicated = true, .survives_restart = true, .votes = false},
    {.name = "disk", .replicated = false, .survives_restart = true, .votes = false},
    {.name = "memory", .replicated = false, .survives_restart = false, .votes = false},
}};

}  // namespace

const Guarantee& guarantee_of(mkv::Policy policy) { return kGuarantees.at(policy); }

Result<mkv::Policy> parse_policy(std::string_view name) {
  for (std::size_t i = 0; i < kGuarantees.size(); ++i) {
    if (name == kGuarantees[i].name) return static_cast<mkv::Policy>(i);
  }
  return Error{Errc::kInvalid,
               "unknown policy " + quote(name) + "; use raft, two-phase, disk or memory"};
}

}  // namespace plumbline::placement
