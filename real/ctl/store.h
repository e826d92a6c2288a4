#pragma once

#include <vector>

#include "real/ctl/session.h"

namespace plumbline::ctl {

struct StoreKind;

// A server that is down refuses at once; one that hangs delays a command by this.
inline constexpr Duration kPatience = milliseconds(200);

// What a command waits for before it begins. Changes wait for a leader.
enum class Need { kAnyServer, kLeader };

// The store that a command has found at its servers.
struct Store {
  Session& session;
  const StoreKind* kind;
  Need need;
  std::vector<ServerStatus> servers;  // empty if they were given as URLs
};

// Both throw Failure if no server answers. A store that has no leader in time is still returned.
std::vector<ServerStatus> ask_servers(Session& session, Need need, Duration patience = kPatience);
Store find_store(Session& session, Need need, Duration patience = kPatience);

// Throws Failure if no server leads. Sent at the end of its time, a change would have no known
// outcome.
void require_leader(const Store& store);

}  // namespace plumbline::ctl
