#include "nodes/service/startup/member.h"

#include <utility>

#include "nodes/base/hex.h"
#include "nodes/replica/origin_file.h"
#include "nodes/service/startup/occasion.h"
#include "nodes/world/address.h"

namespace plumbline::startup {

Status Member::start() {
  PLUMB_ASSERT(!finder_, "a Member starts once");
  PLUMB_ASSERT(!plan_.join.waits || (plan_.backup == nullptr && !plan_.forces_new_cluster));
  if (Status found = plan_.is_restart ? Status() : find_cluster(plan_, host_); !found) return found;
  const Result<Host::Ports> ports = host_.open();
  if (!ports) return ports.error();
  World& machine = ports->world;
  finder_ = std::make_unique<PeerFinder>(machine, ports->links, ports->book, plan_.joined);
  const Result<Transport*> transport = host_.open_store(*finder_, machine.transport);
  Result<wire::OriginFile> origin = transport ? prepare(*ports) : transport.error();
  if (!origin) return origin.error();
  recorded_store_ = origin->store();
  introductions_ =
      std::make_unique<Introductions>(machine, **transport, *finder_, std::move(*origin));
  world_ = std::make_unique<World>(
      World{machine.self, machine.incarnation, machine.clock, machine.tasks, *introductions_,
            machine.streams, machine.disk, machine.random, machine.workers, machine.trace,
            machine.memory, machine.connection_threads});
  const Result<replica::Replica*> node = host_.make_node(*world_, complete_options(ports->replica));
  if (!node) return node.error();
  group_ = (*node)->group(plan_.options.group);
  introductions_->follow(*group_);
  plan_.is_restart = true;
  plan_.backup = nullptr;
  return {};
}

Result<wire::OriginFile> Member::prepare(const Host::Ports& ports) {
  replica::ReplicaOptions& options = plan_.options;
  const wire::OriginFile before = replica::read_origin_file(Yield::never(), ports.world.disk);
  recorded_store_ = before.store();
  const auto listen = [&] {
    replica::ReplicaOptions own = options;
    own.joined_store = raft::GroupIdentity(recorded_store_);
    Callers callers;
    for (bool has_warned = false;; has_warned = true) {
      host_.run([&](Yield& yield) { callers = listen_for_callers(yield, ports.world, own); });
      if (!ports.links.has_failed_handshake()) return callers;
      if (!has_warned && options.notice)
        options.notice({.text = "begins no store while the handshake with a peer fails; correct "
                                "the certificates"});
    }
  };
  Occasion occasion{listen, plan_.backup, [this] { return host_.restore(); }};
  if (plan_.joined.contact && plan_.joined.contact->identity == options.joined_store)
    occasion.joined = plan_.joined.origin;
  occasion.listed = listed_by(plan_);
  if (plan_.forces_new_cluster)
    occasion.force_new_cluster = [this] { return host_.force_new_cluster(); };
  if (const Address& own = plan_.book.at(ports.world.self); own.port != 0)
    occasion.address = text_of(own);
  if (plan_.join.waits) {
    const Status alone = check_is_no_clone(ports.links, before.address(), occasion.address);
    if (!alone) return alone.error();
    // A node that has restarted before the data arrived takes it from no other cluster.
    if (!options.joined_store)
      options.joined_store.value = plan_.join.expected != 0 ? plan_.join.expected : before.store();
  }
  return prepare_start(ports.world, options, occasion);
}

// This comes before the node serves, because a copy of the only voter needs no peer for that.
Status Member::check_is_no_clone(PeerLinks& links, const std::string& former,
                                 const std::string& present) {
  const Result<Address> address = parse_address(former);
  if (!address || former == present || recorded_store_ == 0) return {};
  bool has_double = false;
  host_.run([&](Yield& yield) { has_double = links.has_double_at(yield, *address); });
  if (!has_double) return {};
  return Error{Errc::kInvalid, "data directory " + plan_.directory +
                                   " is a copy of a node that runs at " + former +
                                   "; stop that process first if the node is to move"};
}

replica::ReplicaOptions Member::complete_options(ReplicaId recorded) {
  replica::ReplicaOptions options = plan_.options;
  options.join = options.join || options.self != recorded;
  options.self = recorded;
  PLUMB_ASSERT(options.join || !plan_.join.waits, "this node must not create a cluster");
  options.describe = [this](wire::Status& status) {
    status.set_joined_store(plan_.options.joined_store.value);
    const replica::ReplicaOptions& given = plan_.options;
    status.set_founds_alone(!given.join && given.members.size() == 1 && !given.needs_confirmation);
    for (const Address& one : plan_.join.servers) status.add_join_to(text_of(one));
    if (plan_.options.describe) plan_.options.describe(status);
  };
  introductions_->complete(options);
  return options;
}

void Member::begin(const Address& address, bool has_tls, Introductions::CountPing count_ping) {
  PLUMB_ASSERT(group_ != nullptr && group_->core() != nullptr);
  static_cast<void>(check_joined_store(plan_.joined, *group_, plan_.directory));
  if (group_->is_other_store(plan_.join.expected))
    group_->notice("stays in the cluster " + hex16(store()) +
                   " of its data directory; correct the mount, or --expect-cluster " +
                   hex16(plan_.join.expected));
  introductions_->begin(address, has_tls, std::move(count_ping));
}

std::uint64_t Member::store() const {
  return group_ != nullptr && group_->core() != nullptr ? group_->identity().value
                                                        : recorded_store_;
}

}  // namespace plumbline::startup
