#include "real/console/cluster.h"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "nodes/client/admin.h"
#include "nodes/world/address.h"
#include "nodes/world/node_streams.h"

namespace plumbline::console {
namespace {

constexpr Duration kStatusWait = seconds(1);

bool leads(const wire::Status& status) { return status.role() == "leader"; }

// A member that starts no election keeps reporting a leader that has stopped.
bool knows_present_leader(const wire::Status& status) {
  const auto is_self = [&](const wire::Member& one) { return one.replica() == status.replica(); };
  const auto& voters = status.members().voters();
  return leads(status) ||
         (status.doubt_until() == 0 && std::any_of(voters.begin(), voters.end(), is_self));
}

// By node and replica.
std::map<std::pair<std::uint32_t, std::uint32_t>, const char*> kinds_of(const wire::Members& all) {
  std::map<std::pair<std::uint32_t, std::uint32_t>, const char*> kinds;
  for (const wire::Member& one : all.learners()) kinds[{one.node(), one.replica()}] = "learner";
  for (const wire::Member& one : all.outgoing()) kinds[{one.node(), one.replica()}] = "leaving";
  for (const wire::Member& one : all.voters()) kinds[{one.node(), one.replica()}] = "voter";
  return kinds;
}

void add_own_report(browse::Object& member, const wire::Status& status) {
  const char* const space = status.disk_full() ? "full" : "ok";
  member.text("role", status.role())
      .number("term", status.term())
      .number("logIndex", status.last_index())
      .number("applied", status.applied())
      .number("logBytes", status.log_bytes())
      .text("disk", status.doubt_until() != 0 ? "damaged" : space)
      .text("damage", status.damage())
      .text("waitsFor", status.waits_for());
}

void add_progress(browse::Object& member, const wire::Status& leader, std::uint32_t replica) {
  if (leader.replica() == replica) member.number("lag", 0);
  for (const wire::PeerProgress& peer : leader.peers()) {
    if (peer.replica() != replica) continue;
    member.number("lag", leader.last_index() - peer.match())
        .text("pace", peer.pace())
        .number("snapshotSent", peer.snapshot_sent())
        .number("snapshotTotal", peer.snapshot_total());
  }
}

}  // namespace

Cluster::Statuses Cluster::ask_all(Yield& yield, const wire::Status& own) {
  struct Question {
    std::optional<wire::Status> status;
    fiber::Event ended;
  };
  std::vector<std::shared_ptr<Question>> questions;
  for (const wire::NodeAddresses& other : own.nodes()) {
    const Result<Address> address = parse_address(other.for_clients());
    if (!address || other.node() == own.node()) continue;
    const NodeId node(other.node());
    const client::Server server{node, route_to(world_.streams, node).value_or(*address)};
    questions.push_back(std::make_shared<Question>());
    world_.tasks.spawn("console.status", [this, server, question = questions.back()](Yield& its) {
      client::Options options;
      options.servers = {server};
      question->status =
          client::Admin(world_, options).status(its, server, world_.clock.now() + kStatusWait);
      question->ended.set();
    });
  }
  Statuses statuses{{own.replica(), own}};
  for (const auto& question : questions) {
    question->ended.wait(yield);
    if (!question->status) continue;
    // The address may belong to another store by now.
    const std::uint64_t identity = question->status->group_identity();
    if (identity != 0 && own.group_identity() != 0 && identity != own.group_identity()) continue;
    statuses.emplace(question->status->replica(), *question->status);
  }
  return statuses;
}

void Cluster::note_contacts(const Statuses& statuses) {
  const Instant now = world_.clock.now();
  for (const auto& [replica, status] : statuses) contacts_[replica] = now;
  // The leader's contact counts: a member that answers this server may be cut off from the leader.
  for (const auto& [replica, status] : statuses) {
    for (const wire::PeerProgress& peer : status.peers()) {
      if (!peer.has_silent_ms()) continue;
      contacts_[peer.replica()] = now - milliseconds(static_cast<std::int64_t>(peer.silent_ms()));
    }
  }
}

browse::Object Cluster::describe(Yield& yield) {
  wire::Status own;
  node_.group(node_.options().group)->describe(own);
  const Statuses statuses = ask_all(yield, own);
  note_contacts(statuses);
  const wire::Status& best =
      std::ranges::max_element(statuses, {}, [](const auto& one) {
        const wire::Status& status = one.second;
        return std::tuple(leads(status), status.term(), status.members().index(),
                          knows_present_leader(status));
      })->second;
  browse::List members;
  for (const auto& [numbers, kind] : kinds_of(best.members())) {
    const auto [node, replica] = numbers;
    browse::Object member;
    member.number("node", node).number("replica", replica).text("kind", kind);
    for (const wire::NodeAddresses& known : own.nodes()) {
      if (known.node() == node) member.text("address", known.for_clients());
    }
    if (statuses.contains(replica)) add_own_report(member, statuses.at(replica));
    if (leads(best)) add_progress(member, best, replica);
    if (contacts_.contains(replica)) {
      member.number("silentMs", (world_.clock.now() - contacts_[replica]).ns / milliseconds(1).ns);
    }
    members.add(member);
  }
  return browse::Object()
      .number("self", own.node())
      .number("leader", knows_present_leader(best) ? best.leader() : 0)
      .number("term", best.term())
      .number("revision", best.revision())
      .json("members", members.finish());
}

}  // namespace plumbline::console
