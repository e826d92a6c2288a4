#include "real/plumbctl/members.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "nodes/world/address.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {
namespace {

using Reply = wire::ClientReply;

// Longer than for a key: a slow server is not reported as silent, and a person waits for it.
constexpr Duration kLookPatience = seconds(1);

// A leader knows most; of two, one is deposed and does not know it yet.
const wire::Status* best_of(const std::vector<ServerStatus>& servers) {
  const wire::Status* best = nullptr;
  const auto rank = [](const wire::Status& status) {
    return std::tuple(leads(status), status.term(), status.members().index());
  };
  for (const ServerStatus& server : servers) {
    if (!server.status) continue;
    if (best == nullptr || rank(*server.status) > rank(*best)) best = &*server.status;
  }
  return best;
}

std::optional<std::uint64_t> lag_of(const wire::Status& leader, std::uint32_t replica) {
  if (!leads(leader)) return std::nullopt;
  if (leader.replica() == replica) return 0;
  for (const wire::PeerProgress& peer : leader.peers()) {
    if (peer.replica() == replica) return leader.last_index() - peer.match();
  }
  return std::nullopt;
}

std::uint64_t hosted_lag_of(const std::vector<ServerStatus>& servers, std::uint32_t node) {
  std::uint64_t entries = 0;
  for (const ServerStatus& server : servers) {
    if (!server.status) continue;
    for (const wire::Status::Lag& lag : server.status->hosted_lags())
      entries += lag.node() == node ? lag.entries() : 0;
  }
  return entries;
}

Cluster cluster_of(const std::vector<ServerStatus>& servers, const wire::Status& best) {
  Cluster cluster;
  cluster.leader = NodeId(leads(best) ? best.node() : 0);
  cluster.identity = best.group_identity();
  cluster.store = best.store();
  cluster.logs_addresses = best.protocol() >= 2;
  cluster.configuration = LogIndex(best.members().index());
  cluster.next_replica = ReplicaId(best.members().next_id());
  for (const wire::NodeAddresses& node : best.nodes()) {
    cluster.addresses[NodeId(node.node())] = node.for_nodes();
  }
  const auto add = [&](const wire::Member& member, const char* kind) {
    const ReplicaId replica(member.replica());
    const bool listed = std::any_of(cluster.members.begin(), cluster.members.end(),
                                    [&](const Member& other) { return other.replica == replica; });
    if (listed) return;
    Member& added = cluster.members.emplace_back();
    added.node = NodeId(member.node());
    added.replica = replica;
    added.kind = kind;
    added.lag = lag_of(best, member.replica());
    if (added.lag) *added.lag += hosted_lag_of(servers, member.node());
    for (const ServerStatus& server : servers) {
      if (!server.status || server.status->replica() != member.replica()) continue;
      added.status = *server.status;
      added.server = text_of(server.address);
    }
  };
  for (const wire::Member& member : best.members().voters()) add(member, "voter");
  for (const wire::Member& member : best.members().outgoing()) add(member, "leaving");
  for (const wire::Member& member : best.members().learners()) add(member, "learner");
  std::sort(cluster.members.begin(), cluster.members.end(), [](const Member& a, const Member& b) {
    return std::tuple(a.node, a.replica) < std::tuple(b.node, b.replica);
  });
  for (const ServerStatus& server : servers) {
    if (!server.status) cluster.silent.push_back(server);
  }
  return cluster;
}

const char* advice_for(Reply::Result result) {
  switch (result) {
    case Reply::CHANGE_PENDING: return kChangePending;
    case Reply::MEMBERS_DIFFER: return kMembersDiffer;
    case Reply::NOT_CAUGHT_UP: return kMemberLags;
    case Reply::NO_SPACE: return "the leader's disk is full; free space there, or use transfer";
    default: return nullptr;
  }
}

Report changed(const client::AdminOutcome& outcome) {
  if (outcome.fate == client::Fate::kOk) return {};
  if (outcome.fate == client::Fate::kUnknown) {
    return {Outcome::kUnknown,
            "the request was sent and its answer was lost; see `plumbctl members` for what became"
            " of it"};
  }
  if (outcome.result == Reply::INVALID) {
    return {Outcome::kRefused, printable(outcome.detail) + "; see `plumbctl members`"};
  }
  if (const char* advice = advice_for(outcome.result)) return {Outcome::kRefused, advice};
  return {Outcome::kUnreachable, "no server that leads answered in time"};
}

// Runs `call` with a client of the leader.
Report ask_leader(Session& session, const Cluster& seen,
                  UniqueFunction<client::AdminOutcome(client::Admin&, Yield&)> call) {
  return session.call([&](Yield& yield) {
    client::Options options;
    options.token = session.token();
    for (const Member& member : seen.members) {
      if (!member.status) continue;
      const auto address = parse_address(member.server);
      const client::Server server{member.node, *address};
      // The leader first, because a client begins with the first.
      const auto place =
          member.node == seen.leader ? options.servers.begin() : options.servers.end();
      options.servers.insert(place, server);
    }
    if (options.servers.empty()) return Report{Outcome::kUnreachable, kNoLeader};
    client::Admin admin(session.world(), std::move(options));
    return changed(call(admin, yield));
  });
}

}  // namespace

std::string address_of(const Cluster& cluster, NodeId node) {
  const auto found = cluster.addresses.find(node);
  return found == cluster.addresses.end() ? "-" : found->second;
}

Store look(Session& session, Need need) {
  Store store = find_store(session, need, kLookPatience);
  if (const wire::Status* const best = best_of(store.servers)) store.kind = &kind_of(*best);
  return store;
}

Cluster group_of(const Store& store) { return cluster_of(store.servers, *best_of(store.servers)); }

Cluster group_with_leader(const Store& store) {
  require_leader(store);
  const auto follower = std::ranges::find_if(store.servers, &ServerStatus::forwards);
  Cluster cluster = group_of(store);
  if (!cluster.leader) cluster.leader = NodeId(follower->status->leader());
  return cluster;
}

Report change_members(Session& session, const Cluster& seen, const client::MemberChange& change,
                      bool force) {
  return ask_leader(session, seen, [&](client::Admin& admin, Yield& yield) {
    client::MemberChanges changes{
        .changes = {change}, .if_configuration = seen.configuration, .force = force};
    return admin.change_members(yield, changes, session.deadline());
  });
}

Report transfer_leadership(Session& session, const Cluster& seen, ReplicaId to) {
  return ask_leader(session, seen, [&](client::Admin& admin, Yield& yield) {
    return admin.transfer_leadership(yield, to, session.deadline());
  });
}

}  // namespace plumbline::ctl
