#include "real/ctl/store.h"

#include <algorithm>

#include "real/ctl/stores/table.h"

namespace plumbline::ctl {

std::vector<ServerStatus> ask_servers(Session& session, Need need, Duration patience) {
  std::vector<ServerStatus> servers = session.call([&](Yield& yield) {
    return need == Need::kLeader ? session.wait_for_leader(yield, patience)
                                 : session.ask_all(yield, patience);
  });
  if (!reachable(servers).empty()) return servers;
  throw Failure{Outcome::kUnreachable, "no server can be reached: " + why_unreachable(servers)};
}

Store find_store(Session& session, Need need, Duration patience) {
  if (session.has_urls()) return {session, &kind_at_urls(/*has_namespaces=*/false), need, {}};
  Store store{session, &store_kinds().back(), need, ask_servers(session, need, patience)};
  // If the list mixes kinds, the earliest row counts.
  for (const ServerStatus& server : store.servers) {
    if (server.status) store.kind = std::min(store.kind, &kind_of(*server.status));
  }
  return store;
}

void require_leader(const Store& store) {
  if (!has_leader(store.servers))
    throw Failure{Outcome::kUnreachable, why_no_leader(store.servers)};
}

}  // namespace plumbline::ctl
