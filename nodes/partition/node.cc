#include "nodes/partition/node.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/base/secret.h"
#include "nodes/partition/backup.h"
#include "nodes/partition/census.h"
#include "nodes/partition/clock_watch.h"
#include "nodes/partition/departures.h"
#include "nodes/partition/driver.h"
#include "nodes/partition/exporter.h"
#include "nodes/partition/healer.h"
#include "nodes/partition/host/batch.h"
#include "nodes/partition/host/machine.h"
#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/keeper.h"
#include "nodes/partition/monitoring.h"
#include "nodes/partition/pins.h"
#include "nodes/partition/planner_loop.h"
#include "nodes/partition/service.h"
#include "nodes/partition/sizes.h"
#include "nodes/partition/steps.h"
#include "nodes/partition/sweeper.h"
#include "nodes/partition/transactions.h"
#include "nodes/replica/store.h"
#include "nodes/service/raft_front/origin_policy.h"
#include "nodes/service/raft_front/raft_front.h"

namespace plumbline::partition {
namespace {

replica::ReplicaOptions registry_group(replica::ReplicaOptions options) {
  options.group = kRegistryGroup;
  // No snapshot may replace the source of a merge during the batch that absorbs it.
  options.appliers = 1;
  return options;
}

}  // namespace

struct Components {
  Components(World& world, replica::Replica& node, Options options)
      : context{world, node, std::move(options)} {
    const auto on_change = [this](const Part& part) {
      directory.learn(part.shape());
      transactions.watch(part);
    };
    const auto on_apply = [this](LogIndex index, const mkv::GroupState& state,
                                 const mkv::Command& command, const pipeline::Effects& effects) {
      context.has_followed_clock |= command.follows_clock();
      if (context.options.on_apply) context.options.on_apply(index, state, command, effects);
    };
    const Options& own = context.options;
    context.parts = std::make_shared<Parts>(world, node, own.make_store(world),
                                            Parts::Ports{own.functions, on_apply, on_change});
    add_monitoring(front, context, directory, router);
    add_backup_route(front.http(), context, directory, router);
    front.attach(node);
  }

  mkv::Reply execute(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
    const bool uses_time = call.kind() == mkv::Call::EXECUTE || call.kind() == mkv::Call::REQUEST ||
                           call.kind() == mkv::Call::SCAN;
    if (uses_time && !clocks.prepare(yield, group, deadline))
      return make_reply(mkv::Reply::ELSEWHERE);
    if (call.command().has_job() && context.parts->leads(kRegistryGroup)) {
      if (auto refusal = refuse_job(context, call.command().job())) return *refusal;
    }
    context.given_up.insert(call.given_up().begin(), call.given_up().end());
    switch (call.kind()) {
      case mkv::Call::EXECUTE: return writer.write(yield, group, call.command(), deadline);
      case mkv::Call::REQUEST: return transactions.execute(yield, group, call, deadline);
      case mkv::Call::SCAN:
      case mkv::Call::BINLOG: return reads.read(yield, group, call, deadline);
      case mkv::Call::EXPORT: return exporter.begin(yield, group, call.path(), deadline);
      case mkv::Call::EXPORT_OWN: return exporter.begin_own(yield, group, call.path(), deadline);
      case mkv::Call::PIN:
      case mkv::Call::READ_PIN:
      case mkv::Call::KEEP_PINS:
      case mkv::Call::DROP_PINS: return pins.answer(yield, group, call, deadline);
      case mkv::Call::SURVEY: return census.answer(yield);
      case mkv::Call::REPORT: return sizes.report(call);
      case mkv::Call::PLAN: return planner.answer(yield, deadline);
      case mkv::Call::STANDING: return survivors.answer_survey(call);
      case mkv::Call::CONTINUE: return survivors.continue_with_loss(yield, group, deadline);
      default: return answer_step(yield, context, writer, call, deadline);
    }
  }

  Context context;
  service::RaftFront front{
      context.world,
      *context.node.group(kRegistryGroup),
      {.origins = service::policy_without_pages(context.node.options(), context.options.origins),
       // For the store's clients, this code means that a call had no effect and may be repeated.
       .hold_code = http2::GrpcCode::kResourceExhausted}};
  service::Front::Port& control_port = front.add_port();
  Directory directory{context};
  Router router{context, directory, front.grpc(),
                [this](Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
                  return execute(yield, group, call, deadline);
                }};
  Writer writer{context};
  Reads reads{context, router, writer};
  Transactions transactions{context, directory, router, writer, reads};
  Exporter exporter{context, reads};
  Pins pins{context, writer, reads};
  CensusTaker census{context, directory, router};
  Keeper keeper{context, directory};
  Driver driver{context, router};
  Survivors survivors{context, router};
  Healer healer{context, router, survivors};
  ClockWatch clocks{context, router};
  Sizes sizes{context};
  Sweeper sweeper{context, router};
  PlannerLoop planner{context, router};
  std::unique_ptr<Service> data = make_data_service(context, directory, router, front.grpc());
  std::unique_ptr<Service> control =
      make_control_service(context, directory, router, control_port.grpc);
};

class NodeStore final : public replica::Store, public replica::GroupHost {
 public:
  NodeStore(World& world, Options options) : world_(world), options_(std::move(options)) {}

  Traits traits() override {
    return {.name = "partition",
            .state_folders = {state_store::kEngineFolder, state_store::kBackupFolder},
            .checks_rights = !options_.token.empty(),
            .speaks_http = true,
            .host = this};
  }

  replica::MakeMachine machines() override {
    const auto on_change = [this] {
      all->context.registry_changed.notify();
      all->keeper.note_registry_changed();
    };
    return [on_change, guard = std::bind_front(&NodeStore::guard_change, this)] {
      return std::make_unique<RegistryMachine>(on_change, guard);
    };
  }

  void attach(replica::Replica& node) override { all.emplace(world_, node, std::move(options_)); }

  // Clients of the map do not know the partitions: the machine refuses these.
  Blob encode_command(replica::Command&&) const override { return {}; }

  bool frees_space(BytesView bytes) const override { return partition::frees_space(bytes); }

  Result<Bytes> authorize(const Stream&, BytesView token, replica::Subject) override {
    if (are_equal_secrets(token, all->context.options.token)) return Bytes();
    return Error{Errc::kInvalid, "this request needs the administrator's token in PLUMBCTL_TOKEN"};
  }

  void serve_http(replica::HttpClient client) override { client.hand_to(all->front); }
  void serve_other_http(replica::HttpClient client) override {
    all->front.serve(all->control_port, std::move(client.stream), std::move(client.received),
                     std::move(client.place));
  }

  Status open(Yield& yield) override { return parts().open(yield); }
  Status flush(Yield& yield) override {
    Status flushed = parts().storage().flush(yield);
    if (flushed) parts().storage().free_space([this] { return all->context.node.is_full(); });
    return flushed;
  }
  std::uint64_t flush_bytes() const override { return parts().storage().flush_bytes(); }
  // The own tables still have deleted rows, and the planner counts rows before their compression.
  std::uint64_t bytes_on(NodeId node) const override {
    return std::min(parts().storage().bytes(), all->planner.bytes_on(node).value_or(UINT64_MAX));
  }
  std::unique_ptr<machine::Machine> make_machine(GroupId group) override {
    return partition::make_machine(all->context.parts, group);
  }
  bool may_join(GroupId group, ReplicaId self) override {
    return all->keeper.may_join(group, self);
  }

  // What a node has set aside may be the last copy of a partition.
  bool is_whole() const override {
    const placement::Members members = all->context.committed_members();
    for (const auto& [start, one] : all->context.registry().placements()) {
      for (const mkv::Replica& replica : one.replicas()) {
        if (replica.node() == world_.self.value && members.is_missing(replica)) return false;
      }
    }
    return true;
  }

  // The replacement of a member makes the loss of its replicas final, and an empty directory is no
  // consent to that.
  bool depends_on(ReplicaId member) const override {
    const Context& context = all->context;
    return !context.given_up.contains(member.value) &&
           (context.node.applied() < context.node.core()->commit() ||
            placement::depends_on(context.registry(), context.committed_members(), member.value));
  }

  void started() override {
    parts().drop_unused_snapshots();
    Tasks& tasks = world_.tasks;
    tasks.spawn("keeper", [this](Yield& yield) { all->keeper.run(yield); });
    tasks.spawn("driver", [this](Yield& yield) { all->driver.run(yield); });
    tasks.spawn("healer", [this](Yield& yield) { all->healer.run(yield); });
    tasks.spawn("clocks", [this](Yield& yield) { all->clocks.run(yield); });
    tasks.spawn("planner", [this](Yield& yield) { all->planner.run(yield); });
    tasks.spawn("sweeper", [this](Yield& yield) { all->sweeper.run(yield); });
  }

  void changed(replica::Group& group) override { all->keeper.note_changed(group); }

  void ended(GroupId group) override {
    parts().erase_ended(group);
    if (!parts().has_group(group)) all->directory.set_state(group, mkv::PROXY);
  }

  Parts& parts() const { return *all->context.parts; }

  std::optional<Components> all;

 private:
  void guard_change(const raft::ChangeMembers& change, replica::Done done) {
    world_.tasks.spawn(
        "change members", [this, change, own = std::move(done)](Yield& yield) mutable {
          change_members(yield, all->context, all->router, all->writer, change, std::move(own));
        });
  }

  World& world_;
  Options options_;  // until attach()
};

Node::Node(World& world, replica::ReplicaOptions replica, Options options)
    : StoreNode(world, {registry_group(std::move(replica))}, std::move(options)) {}

Node::~Node() = default;

const placement::Registry& Node::registry() const { return own_store().all->context.registry(); }

const Parts& Node::parts() const { return own_store().parts(); }

Router& Node::router() { return own_store().all->router; }

Census Node::take_census(Yield& yield) { return own_store().all->census.take(yield); }

}  // namespace plumbline::partition
