// How an empty directory gets its cluster, unless a start may create one.

#include <algorithm>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/origin_file.h"
#include "nodes/service/startup/member.h"
#include "nodes/service/startup/waiting_port.h"
#include "nodes/world/address.h"
#include "nodes/world/aside.h"

namespace plumbline::startup {
namespace {

Attempt make_attempt(Plan& plan, const Host::Outside& outside, bool only_asks) {
  JoinRequest request = plan.join;
  request.has_data = only_asks;
  request.route = outside.route;
  if (request.servers.empty()) request.peers = plan.book;
  request.peers.erase(plan.options.log.identity.node);
  return prepare_join(std::move(request), plan.options, plan.book, plan.joined);
}

Status ask_contacts(Plan& plan, Host& host) {
  return host.run_outside(
      Host::Purpose::kAsk, [&](Yield& yield, const Host::Outside& outside, auto&) {
        return make_attempt(plan, outside, /*only_asks=*/true)(yield, outside.caller);
      });
}

// Returns whether the directory has a node, whose numbers the plan then takes.
bool take_owner(Plan& plan, const std::optional<directory::Contents>& found) {
  if (!found || !(found->has_data || (!plan.join.waits && found->owner().node))) return false;
  const directory::Owner& owner = found->owner();
  replica::ReplicaOptions& options = plan.options;
  options.join = true;
  if (!owner.node) return true;
  const NodeId self = plan.join.node ? plan.join.node : owner.node;
  const Address own = plan.book.extract(options.log.identity.node).mapped();
  plan.book[self] = own;
  options.log.identity = {.cluster = owner.cluster, .node = self};
  options.self = owner.replica ? owner.replica : ReplicaId(self.value);
  if (options.members.size() == 1) options.members = {{ReplicaId(self.value), self}};
  return true;
}

// The node does not hold its directory meanwhile, so `plumbd init` can write there.
Status join_or_wait(Plan& plan, Host& host, Yield& yield, const Host::Outside& outside,
                    std::shared_ptr<void>& kept) {
  const replica::ReplicaOptions& options = plan.options;
  std::shared_ptr<WaitingPort> port;
  if (plan.join.waits) {
    kept = port = std::make_shared<WaitingPort>(outside.listener, plan.join.store, plan.join.node,
                                                plan.book.at(options.log.identity.node));
    if (Status opened = port->open(options); !opened) return opened;
  }
  const Attempt join = make_attempt(plan, outside, /*only_asks=*/false);
  const auto attempt = [&](Yield& own, World& world) -> Status {
    const std::optional<directory::Contents> found = host.read_directory();
    if (take_owner(plan, found)) return {};
    Status done =
        found ? join(own, world) : Error{Errc::kRefused, "another process has its data directory"};
    if (done) return done;
    const Error& why = done.error();
    if (port) port->set_reason(why);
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

Status write_cluster(Plan& plan, Host& host, World& world) {
  wire::OriginFile file;
  file.mutable_origin()->set_cause(plan.backup != nullptr ? wire::Origin::ON_PURPOSE
                                                          : wire::Origin::BY_COMMAND);
  file.set_store(plan.options.raft.new_identity.value);
  file.set_is_restoring(true);
  if (const Address& own = plan.book.at(world.self); own.port != 0) file.set_address(text_of(own));
  Status done = replica::write_origin_file(Yield::never(), world.disk, file);
  if (done)
    done = plan.backup != nullptr ? host.restore() : replica::write_empty_log(world, plan.options);
  file.clear_is_restoring();
  return done ? replica::write_origin_file(Yield::never(), world.disk, file) : done;
}

}  // namespace

Status find_cluster(Plan& plan, Host& host) {
  if (plan.join.servers.empty() && !plan.join.waits) return {};
  if (!take_owner(plan, host.read_directory()))
    return host.run_outside(Host::Purpose::kJoin,
                            std::bind_front(join_or_wait, std::ref(plan), std::ref(host)));
  // The answers only show where members of its own cluster are, in case that all have moved.
  if (!plan.join.servers.empty()) static_cast<void>(ask_contacts(plan, host));
  return {};
}

Result<std::uint64_t> create_cluster(Plan& plan, Host& host) {
  const Error is_used{Errc::kInvalid,
                      "data directory " + plan.directory +
                          " has a cluster already; start the node, or name an empty directory"};
  const directory::Contents found = host.read_directory().value_or(directory::Contents());
  if (found.has_log) return is_used;
  if (const Status asked = ask_contacts(plan, host); !asked) return asked.error();
  if (const auto& running = plan.joined.contact) {
    return Error{Errc::kInvalid, "the cluster " + hex16(running->identity.value) +
                                     " runs already, with a node at " + running->address +
                                     "; start this node so that it joins, or first stop that "
                                     "cluster, or leave its addresses out of this command"};
  }
  replica::ReplicaOptions& options = plan.options;
  options.members = {{options.self, options.log.identity.node}};
  options.join = false;
  const Result<Host::Ports> ports = host.open();
  if (!ports) return ports.error();
  World& world = ports->world;
  // Only now is the directory locked.
  const auto names = world.disk.list(Yield::never(), "");
  if (!names) return names.error();
  if (std::ranges::any_of(*names, directory::is_data)) {
    if (!replica::read_origin_file(Yield::never(), world.disk).is_restoring() ||
        !replica::check_has_no_log(world.disk))
      return is_used;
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
