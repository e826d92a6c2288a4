#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/ring/hash_ring/hash_ring.h"
#include "nodes/ring/quorum/plan.h"

namespace plumbline::hash_ring {

// The greatest protocol of this release. With 2, a ring has an identity and notices old copies.
inline constexpr std::uint32_t kProtocol = 2;

// Equal on all nodes, for the life of a ring.
struct Settings {
  std::uint32_t copies = 3;
  quorum::Quorums quorums;  // with fewer members than copies, a majority is a quorum instead
  std::uint32_t points = HashRing::kPointsPerWeight;
  std::uint64_t hash = 0;  // what the HashFunc makes of a fixed text
  std::string merger;

  friend bool operator==(const Settings&, const Settings&) = default;
};

// Where a node is reached, each as host:port. Empty: unknown.
struct Addresses {
  std::string peers;
  std::string http;

  friend bool operator==(const Addresses&, const Addresses&) = default;
};

enum class Step : std::uint8_t {
  kStable,    // `members` serve reads and writes
  kCopying,   // `members` serve reads; writes also go to `next`, which copy the earlier ones
  kSwitched,  // `next` serve reads; writes also go to `members`, for coordinators that lag
};

// The state of a ring's membership. A discovery keeps it, and accepts one successor of each epoch.
struct Record {
  std::uint64_t ring = 0;   // random with a discovery; otherwise fixed_ring_of() this record
  std::uint64_t epoch = 0;  // 0: there is no ring
  Settings settings;
  Step step = Step::kStable;
  std::vector<Member> members;
  std::vector<Member> next;    // empty while stable
  std::vector<Member> wanted;  // when all requested changes are done
  std::map<NodeId, Addresses> addresses;
  std::uint32_t protocol = 1;  // whose rules all nodes follow
  std::uint64_t identity = 0;  // random; 0 under protocol 1

  // Of all three lists.
  std::set<NodeId> nodes() const;
  friend bool operator==(const Record&, const Record&) = default;
};

const char* name_of(Step step);
// Null when the node is not listed.
const Member* find_member(const std::vector<Member>& members, NodeId node);

Record first_record(std::uint64_t ring, Settings settings, std::vector<Member> members);
// The successor that aims at these members. Until the switch the old owners have all data, so a
// change can take in further ones, or be called off.
Record with_wanted(Record record, std::vector<Member> wanted);
// The successor after a step. REQUIRES: Layout::is_step_done().
Record with_next_step(Record record);
// The successor with which kProtocol begins. REQUIRES: Progress::all_support() it.
Record with_new_protocol(Record record, std::uint64_t identity);
// A hash of settings and members.
std::uint64_t fixed_ring_of(const Record& record);

// A line for the operator when no ring can be like this.
std::optional<std::string> problem_of(const Record& record);
std::string describe(const Settings& settings);
// Settings and members.
std::string describe(const Record& record);

}  // namespace plumbline::hash_ring
