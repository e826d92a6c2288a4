#include "scenarios/run/reasons.h"

#include <algorithm>
#include <iterator>

namespace plumbline::scenarios {

bool has_any_of(const std::string& text, const std::vector<std::string>& parts) {
  return parts.empty() || std::ranges::any_of(parts, [&](const std::string& part) {
           return text.find(part) != std::string::npos;
         });
}

bool has_any_reason(const sim::Request& request, const std::vector<Why>& reasons) {
  return std::ranges::any_of(reasons, [&](Why one) { return request.reasons.contains(one); });
}

bool is_unanswered(const sim::Request& request) {
  return request.answer == marks::Answer::kFailed &&
         has_any_reason(request, {why::kUnreachable, why::kDisconnected, why::kCutOff, why::kLate,
                                  why::kUnknownOutcome});
}

std::vector<Facts> Refused::facts(NodeId node) const {
  std::vector<Facts> found;
  for (const auto& [id, changes] : history) {
    if (node && id != node) continue;
    auto one = changes.lower_bound(request.began);
    found.push_back(one == changes.begin() ? Facts() : std::prev(one)->second);
    for (; one != changes.end() && one->first <= request.ended; ++one) found.push_back(one->second);
  }
  return found;
}

bool Refused::had(std::uint32_t any_flag, NodeId node) const {
  return std::ranges::any_of(facts(node), [=](Facts one) { return (one.flags & any_flag) != 0; });
}

bool Refused::had_rivals(std::int64_t count,
                         const std::function<bool(const sim::Request&)>& is_of_kind,
                         Duration before) const {
  const std::vector<sim::Request>& all = cluster.simulation().ledger().requests();
  auto one = std::ranges::upper_bound(all, request.ended, {}, &sim::Request::began);
  while (count > 0 && one != all.begin()) {
    const sim::Request& other = *--one;
    const bool is_dropped = other.answer == marks::Answer::kNone;
    if (&other == &request || (is_dropped && !other.detail.empty())) continue;
    if (!is_of_kind(other)) continue;
    if (request.began - other.ended <= before || is_dropped || is_unanswered(other)) --count;
  }
  return count <= 0;
}

const std::string& Refused::workload() const {
  return cluster.clients().at(request.client.value - SimCluster::kFirstClient).spec.kind;
}

}  // namespace plumbline::scenarios
