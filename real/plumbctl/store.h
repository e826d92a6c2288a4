#pragma once

#include <vector>

#include "real/plumbctl/session.h"

namespace plumbline::ctl {

struct StoreKind;

// A server that is down refuses at once; one that hangs delays a command by this.
inline constexpr Duration kPatience = milliseconds(200);

// What a command waits for before it begins. Changes wait for a leader.
// Only for a diagnosis may the named servers have different stores.
enum class Need { kAnyServer, kLeader, kDiagnosis };

// The store that a command has found at its servers.
struct Store {
  Session& session;
  const StoreKind* kind;
  Need need;
  std::vector<ServerStatus> servers;  // empty if they were asked only by HTTP
  // Of all that have answered, also those of other stores.
  std::vector<diagnosis::Report> reports = {};

  std::uint64_t identity() const { return diagnosis::choose_store(reports); }
};

// Asks the servers what they are. Throws Failure if none answers, or if a named one is too old. A
// store that has no leader in time is still returned.
Store find_store(Session& session, Need need, Duration patience = kPatience);
// The same for a command that HTTP can carry. If the servers are given as URLs, they may be
// proxies, so no other server is looked for.
Store find_store_for_http(Session& session, Need need);
// Asks the members of a Raft group for their status, if only HTTP has found the store so far.
Store with_statuses(const Store& store);
// The servers that have answered, the leader first; all of the list if `servers` is empty.
std::vector<Address> addresses_of(const Store& store);
// Throws Failure if no server leads or forwards to a leader. Sent at the end of its time, a change
// would have no known outcome.
void require_leader(const Store& store);

}  // namespace plumbline::ctl
