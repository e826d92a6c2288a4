#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "network/wire/messages.pb.h"
#include "nodes/base/ids.h"

namespace plumbline::diagnosis {

// The status of one server, in the same terms for all five stores.
struct Report {
  enum class Data : std::uint8_t {
    kWhole,
    kNone,         // it has not been a member of any store yet
    kFilling,      // it receives the data
    kLost,         // it has lost its data, and waits
    kNotRestored,  // it lacks the backup with which the other members have begun
  };

  bool hears_no_member() const { return !unheard.empty() && unheard.size() + 1 == members.size(); }

  std::string server;    // where it was asked
  bool is_named = true;  // by the operator; otherwise another server has given its address
  NodeId node = {};
  bool is_of_ring = false;
  Data data = Data::kWhole;
  std::string aside = {};  // the folder with data that it has set aside
  bool is_displaced = false;
  std::set<NodeId> unheard = {};  // members from which it gets no message
  bool discovery_lacks_record = false;

  // Its store.
  std::uint64_t store = 0;  // the identity; zero: not known
  wire::Origin origin = {};
  bool has_quorum = false;
  NodeId leader = {};
  std::set<NodeId> members = {};
  std::set<NodeId> have_run = {};                // as members of this store
  std::map<NodeId, std::string> addresses = {};  // for peers
  // The server with the greatest knows most.
  std::tuple<bool, std::uint64_t, std::uint64_t> progress = {};

  std::uint64_t joined_store = 0;             // without `store`: it takes data only from this one
  std::uint64_t rival = 0;                    // because of which it refuses clients
  std::set<std::uint64_t> other_stores = {};  // whose nodes call it
  // Why an empty node has not joined yet. Its `node` may be zero.
  std::string waits_for = {};
  bool needs_identity = false;
  bool may_have_cluster = false;  // a peer answers it
  // What its new cluster waits for, as the rest of a sentence; empty: it serves.
  std::string awaited = {};
  bool waits_to_found = false;  // it is an empty first member, and does not vote yet
};

Report report_of(std::string server, const wire::Status& status);
// From the answer to GET /status. Nothing if it is none of a ring.
std::optional<Report> report_of_ring(std::string server, std::string_view text);

}  // namespace plumbline::diagnosis
