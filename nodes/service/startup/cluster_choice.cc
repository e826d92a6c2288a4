#include "nodes/service/startup/cluster_choice.h"

#include <algorithm>
#include <map>
#include <utility>

#include "nodes/base/advice.h"
#include "nodes/base/hex.h"

namespace plumbline::startup {
namespace {

Error doubt(std::string why) {
  return {.code = Errc::kRefused, .detail = std::move(why), .advice = AdviceAction::kExpectCluster};
}

std::map<std::uint64_t, Contact> by_cluster(const std::vector<Contact>& contacts) {
  std::map<std::uint64_t, Contact> clusters;
  for (const Contact& one : contacts) {
    if (one.cluster == 0) continue;
    Contact& all = clusters.emplace(one.cluster, one).first->second;
    all.has_leader = all.has_leader || one.has_leader;
    all.has_seat = all.has_seat || one.has_seat;
    all.knows.insert(one.knows.begin(), one.knows.end());
  }
  return clusters;
}

bool grows_to(const Contact& cluster, const std::vector<Contact>& contacts) {
  const auto is_member = [](const Contact& one) { return one.cluster != 0; };
  const auto takes_part = [&](const Contact& one) {
    return is_member(one) || (one.is_waiting && one.knows.contains(cluster.address));
  };
  return std::ranges::all_of(contacts, takes_part) &&
         std::cmp_greater_equal(std::ranges::count_if(contacts, is_member), cluster.members);
}

}  // namespace

Result<std::uint64_t> choose_cluster(const std::vector<Contact>& contacts, std::uint64_t expected,
                                     bool is_cautious) {
  const std::map<std::uint64_t, Contact> clusters = by_cluster(contacts);
  if (clusters.empty()) return std::uint64_t{0};
  if (clusters.contains(expected)) return expected;
  std::string found;
  std::vector<const Contact*> seating;
  for (const auto& [identity, one] : clusters) {
    found += (found.empty() ? "it finds the cluster " : ", and ") + hex16(identity) + " at " +
             one.address;
    if (one.has_seat) seating.push_back(&one);
  }
  if (expected != 0) return doubt(found + ", but expects " + hex16(expected));
  // Without a leader, the seat may be in what is left of a cluster that was restored or recovered.
  if (seating.size() == 1 && (seating.front()->has_leader || clusters.size() == 1))
    return seating.front()->cluster;
  if (clusters.size() > 1) return doubt(found);
  const Contact& only = clusters.begin()->second;
  if (!is_cautious || grows_to(only, contacts)) return only.cluster;
  std::size_t unknown = 0;
  for (const Contact& one : contacts) {
    if (one.cluster != 0 || only.knows.contains(one.address)) continue;
    if (2 * ++unknown < contacts.size()) continue;
    return doubt(found + (one.answers
                              ? ", but that does not know the node at " + one.address
                              : ", but " + one.address + " does not answer, and may have another"));
  }
  return only.cluster;
}

Error refuse_init(const std::string& found) {
  return {Errc::kInvalid, found +
                              "; start this node so that it joins, or first stop that cluster, or "
                              "leave its addresses out of this command"};
}

}  // namespace plumbline::startup
