// How an empty directory gets its cluster, unless a start may create one.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "nodes/base/host.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/origin_file.h"
#include "nodes/service/directory/layout.h"
#include "nodes/service/startup/cluster_choice.h"
#include "nodes/service/startup/member.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/service/startup/waiting_port.h"
#include "nodes/world/address.h"
#include "nodes/world/aside.h"

namespace plumbline::startup {
namespace {

enum class Aim : std::uint8_t { kJoin, kFindMembers, kRuleOutCluster };

Attempt make_attempt(Plan& plan, const Host::Outside& outside, Aim aim) {
  JoinRequest request = plan.join;
  request.has_data = aim != Aim::kJoin;
  if (aim == Aim::kRuleOutCluster || (aim == Aim::kJoin && request.waits)) {
    request.fails_handshake = [&plain = outside.listener](Yield& yield, const Address& server) {
      return fails_handshake(yield, plain, server);
    };
  }
  request.route = outside.route;
  if (request.servers.empty()) request.peers = plan.book;
  request.peers.erase(plan.options.log.identity.node);
  return prepare_join(std::move(request), plan.options, plan.book, plan.joined);
}

Status ask_contacts(Plan& plan, Host& host, Aim aim) {
  return host.run_outside(Host::Purpose::kAsk,
                          [&](Yield& yield, const Host::Outside& outside, auto&) {
                            return make_attempt(plan, outside, aim)(yield, outside.caller);
                          });
}

void renumber(Plan& plan, NodeId self, ReplicaId replica, std::uint64_t cluster) {
  replica::ReplicaOptions& options = plan.options;
  const Address own = plan.book.extract(options.log.identity.node).mapped();
  plan.book[self] = own;
  options.log.identity = {.cluster = cluster, .node = self};
  options.self = replica ? replica : ReplicaId(self.value);
  if (options.members.size() == 1) options.members = {{ReplicaId(self.value), self}};
}

// Returns whether the directory has a node, whose numbers the plan then takes.
bool take_owner(Plan& plan, const std::optional<directory::Contents>& found) {
  if (!found || !(found->has_data || (!plan.join.waits && found->owner().node))) return false;
  if (found->is_unfinished && plan.join.waits) return false;
  const directory::Owner& owner = found->owner();
  plan.options.join = true;
  if (owner.node)
    renumber(plan, plan.join.node ? plan.join.node : owner.node, owner.replica, owner.cluster);
  return true;
}

// The node must keep running, because `kubectl exec` can repeat the command only in a running pod.
Error describe_unfinished(const Status& alone) {
  const std::string problem = "`plumbd init` was interrupted in its directory";
  if (alone)
    return {.code = Errc::kRefused, .detail = problem, .advice = AdviceAction::kRepeatInit};
  return {Errc::kRefused, problem + ", and " + alone.error().detail + "; to join, empty it"};
}

// The node does not hold its directory meanwhile, so `plumbd init` can write there.
Status join_or_wait(Plan& plan, Host& host, Yield& yield, const Host::Outside& outside,
                    std::shared_ptr<void>& kept) {
  const replica::ReplicaOptions& options = plan.options;
  std::shared_ptr<WaitingPort> port;
  if (plan.join.waits) {
    kept = port = std::make_shared<WaitingPort>(outside.listener, plan.join.store, plan.join.node,
                                                plan.book.at(options.log.identity.node));
    if (Status opened = port->open(options, plan.join.servers); !opened) return opened;
    wire::Status first = port->status();
    first.clear_waits_for();
    host.leave_status(first);
  }
  const Attempt join = make_attempt(plan, outside, Aim::kJoin);
  const Attempt rule_out_cluster = make_attempt(plan, outside, Aim::kRuleOutCluster);
  const auto attempt = [&](Yield& own, World& world) -> Status {
    const std::optional<directory::Contents> found = host.read_directory();
    // The directory has had no node, and `plumbd init` names one first. So a read has failed.
    if (found && found->has_data && !found->is_unfinished && !found->owner().node)
      return Error{Errc::kRefused, "it cannot read its data directory; check the disk"};
    if (take_owner(plan, found)) return {};
    Status done = Error{Errc::kRefused, "another process has its data directory"};
    if (found)
      done = found->is_unfinished ? describe_unfinished(rule_out_cluster(own, world))
                                  : join(own, world);
    if (done) return done;
    const Error& why = done.error();
    if (port) port->set_reason(why);
    if (port && found) host.leave_status(port->status());
    if (why.advice && options.advised) options.advised({*why.advice});
    return done;
  };
  Status done = repeat_join(yield, outside.caller, port ? kWithoutEnd : kJoinPatience, attempt,
                            std::bind_front(&Host::report_waiting, &host));
  if (port) port->close();
  return done;
}

// The file `origin` goes last, because it marks the others as incomplete.
Status remove_unfinished_cluster(Disk& disk) {
  Yield& yield = Yield::never();
  const auto names = disk.list(yield, "");
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!directory::is_data(name) || name == replica::kOriginFile) continue;
    Status done = empty_folder(yield, disk, name);
    if (done) done = disk.remove(yield, name);
    if (!done) return done;
  }
  Status synced = disk.sync_directory(yield, "");
  return synced ? disk.remove(yield, replica::kOriginFile) : synced;
}

// The command may lack the flags of the node that waits on the directory.
Status follow_waiting_node(Plan& plan, const wire::Status& node) {
  const std::string waits = "the node that waits on data directory " + plan.directory;
  const NodeId number(node.node());
  if (node.store() != plan.join.store) {
    return Error{Errc::kInvalid, waits + " is of the kind " + node.store() + "; put `init` into `" +
                                     directory::command_for(node.store()) + "`"};
  }
  if (number && plan.join.node && number != plan.join.node) {
    return Error{Errc::kInvalid,
                 waits + " is node " + std::to_string(number.value) + "; leave out --node"};
  }
  if (node.may_have_cluster()) {
    return Error{Errc::kInvalid, waits + " reports: " + node.waits_for() + "; " +
                                     sentence_of({AdviceAction::kReachPeers})};
  }
  renumber(plan, number ? number : plan.options.log.identity.node, {}, node.cluster());
  return {};
}

Status write_cluster(Plan& plan, Host& host, World& world) {
  wire::OriginFile file;
  file.mutable_origin()->set_cause(plan.backup != nullptr ? wire::Origin::ON_PURPOSE
                                                          : wire::Origin::BY_COMMAND);
  file.set_store(plan.options.raft.new_identity.value);
  await_listed(*file.mutable_origin(), listed_by(plan));
  file.set_is_restoring(true);
  if (const Address& own = plan.book.at(world.self); own.port != 0) file.set_address(text_of(own));
  Status done = replica::write_origin_file(Yield::never(), world.disk, file);
  if (done)
    done = plan.backup != nullptr ? host.restore() : replica::write_empty_log(world, plan.options);
  file.clear_is_restoring();
  return done ? replica::write_origin_file(Yield::never(), world.disk, file) : done;
}

}  // namespace

directory::ListedNodes listed_by(const Plan& plan) {
  std::set<std::string> servers;
  std::set<std::string> peers;
  for (const Address& one : plan.join.servers) servers.insert(text_of(one));
  for (const auto& [node, one] : plan.book) peers.insert(text_of(one));
  const Address& for_peers = plan.book.at(plan.options.log.identity.node);
  Address for_clients = plan.options.client_address;
  if (is_any_host(for_clients.host)) for_clients.host = for_peers.host;
  return directory::list_nodes(peers.size() >= servers.size() ? peers : servers,
                               {text_of(for_peers), text_of(for_clients)});
}

Status find_cluster(Plan& plan, Host& host) {
  if (plan.join.servers.empty() && !plan.join.waits) return {};
  if (!take_owner(plan, host.read_directory()))
    return host.run_outside(Host::Purpose::kJoin,
                            std::bind_front(join_or_wait, std::ref(plan), std::ref(host)));
  // The answers only show where members of its own cluster are, in case that all have moved.
  if (!plan.join.servers.empty()) static_cast<void>(ask_contacts(plan, host, Aim::kFindMembers));
  return {};
}

Result<std::uint64_t> create_cluster(Plan& plan, Host& host) {
  const Error is_used{
      Errc::kInvalid,
      "data directory " + plan.directory +
          " has a cluster already, or a node has begun to create one there; start the node, and "
          "use `plumbd confirm` if it waits, or name an empty directory"};
  const directory::Contents found = host.read_directory().value_or(directory::Contents());
  if (found.has_log && !found.is_unfinished) return is_used;
  if (const Status alone = ask_contacts(plan, host, Aim::kRuleOutCluster); !alone)
    return alone.error().advice ? refuse_init(alone.error().detail) : alone.error();
  const std::optional<wire::Status> node = host.read_waiting_status();
  if (node) {
    if (const Status followed = follow_waiting_node(plan, *node); !followed)
      return followed.error();
  }
  replica::ReplicaOptions& options = plan.options;
  // Nodes with such a command join. With any other, they start as first members.
  if (node || plan.join.waits || !plan.join.servers.empty() || options.join)
    options.members = {{options.self, options.log.identity.node}};
  options.join = false;
  const Result<Host::Ports> ports = host.open();
  if (!ports) return ports.error();
  World& world = ports->world;
  // Only now is the directory locked.
  const auto names = world.disk.list(Yield::never(), "");
  if (!names) return names.error();
  if (std::ranges::any_of(*names, directory::is_data)) {
    if (!is_unfinished(world.disk)) return is_used;
    if (const Status removed = remove_unfinished_cluster(world.disk); !removed)
      return removed.error();
  }
  options.raft.new_identity.value = world.random.bits(Key("startup.identity")) | 1;
  const Status written = write_cluster(plan, host, world);
  if (written) return options.raft.new_identity.value;
  static_cast<void>(remove_unfinished_cluster(world.disk));
  return written.error();
}

}  // namespace plumbline::startup
