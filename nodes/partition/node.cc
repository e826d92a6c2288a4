#include "nodes/partition/node.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/partition/clock_watch.h"
#include "nodes/partition/departures.h"
#include "nodes/partition/driver.h"
#include "nodes/partition/exporter.h"
#include "nodes/partition/healer.h"
#include "nodes/partition/host/batch.h"
#include "nodes/partition/host/machine.h"
#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/keeper.h"
#include "nodes/partition/service.h"
#include "nodes/partition/steps.h"
#include "nodes/partition/transactions.h"

namespace plumbline::partition {
namespace {

bool only_removes_keys(BytesView bytes) {
  const std::optional<mkv::Command> command = decode_command(bytes);
  const auto removes = [](const mkv::Operation& one) {
    return one.kind() == mkv::Operation::REMOVE;
  };
  return command && command->kind() == mkv::Command::TXN && !command->operations().empty() &&
         std::all_of(command->operations().begin(), command->operations().end(), removes);
}

struct Components {
  Components(World& world, replica::Replica& node, Options options)
      : context{world, node, std::move(options)} {
    const auto on_change = [this](const Part& part) {
      directory.learn(part.shape());
      transactions.watch(part);
    };
    const Options& own = context.options;
    context.parts = std::make_shared<Parts>(world, node, own.make_store(world),
                                            Parts::Ports{own.functions, own.on_apply, on_change});
  }

  mkv::Reply execute(Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
    const bool uses_time = call.kind() == mkv::Call::EXECUTE || call.kind() == mkv::Call::REQUEST ||
                           call.kind() == mkv::Call::SCAN;
    if (uses_time && !clocks.prepare(yield, group, deadline))
      return make_reply(mkv::Reply::ELSEWHERE);
    if (call.command().has_job() && context.parts->leads(kRegistryGroup)) {
      if (auto refusal = refuse_job(context, call.command().job())) return *refusal;
    }
    switch (call.kind()) {
      case mkv::Call::EXECUTE: return writer.write(yield, group, call.command(), deadline);
      case mkv::Call::REQUEST: return transactions.execute(yield, group, call, deadline);
      case mkv::Call::SCAN:
      case mkv::Call::BINLOG: return reads.read(yield, group, call, deadline);
      case mkv::Call::EXPORT: return exporter.begin(yield, group, call.path(), deadline);
      case mkv::Call::EXPORT_OWN: return exporter.begin_own(yield, group, call.path(), deadline);
      case mkv::Call::STANDING: return survivors.answer_survey(call);
      case mkv::Call::CONTINUE: return survivors.continue_with_loss(yield, group, deadline);
      default: return answer_step(yield, context, writer, call, deadline);
    }
  }

  Context context;
  http2::Server data_server{context.world};
  http2::Server control_server{context.world};
  Directory directory{context};
  Router router{context, directory, data_server,
                [this](Yield& yield, GroupId group, const mkv::Call& call, Instant deadline) {
                  return execute(yield, group, call, deadline);
                }};
  Writer writer{context};
  Reads reads{context, writer};
  Transactions transactions{context, directory, router, writer, reads};
  Exporter exporter{context, reads};
  Keeper keeper{context, directory};
  Driver driver{context, router};
  Survivors survivors{context, router};
  Healer healer{context, router, survivors};
  ClockWatch clocks{context, router};
  std::unique_ptr<Service> data = make_data_service(context, directory, router, data_server);
  std::unique_ptr<Service> control =
      make_control_service(context, directory, router, control_server);
};

}  // namespace

// It exists before the Replica, which calls it only after the constructor has made the components.
class Node::Host final : public replica::GroupHost {
 public:
  std::vector<replica::ReplicaOptions> registry_group(replica::ReplicaOptions options) {
    options.group = kRegistryGroup;
    options.store = "partition";
    options.state_folders = {state_store::kEngineFolder, state_store::kBackupFolder};
    options.frees_space = only_removes_keys;
    // No snapshot may replace the source of a merge during the batch that absorbs it.
    options.appliers = 1;
    options.make_machine = [this] {
      const auto on_change = [this] {
        all->context.registry_changed.notify();
        all->keeper.note_registry_changed();
      };
      return std::make_unique<RegistryMachine>(on_change,
                                               std::bind_front(&Host::guard_change, this));
    };
    // Clients of the map do not know the partitions: the machine refuses these.
    options.encode_command = [](const replica::Command&) { return Blob(); };
    options.serve_http = serve_with(&Components::data_server);
    options.serve_other_http = serve_with(&Components::control_server);
    return {std::move(options)};
  }

  Status open(Yield& yield) override { return parts().open(yield); }
  Status flush(Yield& yield) override {
    Status flushed = parts().storage().flush(yield);
    if (flushed) parts().storage().free_space([this] { return all->context.node.is_full(); });
    return flushed;
  }
  std::uint64_t flush_bytes() const override { return parts().storage().flush_bytes(); }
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
        if (replica.node() == all->context.world.self.value && members.is_missing(replica))
          return false;
      }
    }
    return true;
  }

  void started() override {
    Tasks& tasks = all->context.world.tasks;
    tasks.spawn("keeper", [this](Yield& yield) { all->keeper.run(yield); });
    tasks.spawn("driver", [this](Yield& yield) { all->driver.run(yield); });
    tasks.spawn("healer", [this](Yield& yield) { all->healer.run(yield); });
    tasks.spawn("clocks", [this](Yield& yield) { all->clocks.run(yield); });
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
    all->context.world.tasks.spawn(
        "change members", [this, change, own = std::move(done)](Yield& yield) mutable {
          change_members(yield, all->context, all->router, change, std::move(own));
        });
  }

  replica::ReplicaOptions::ServeHttp serve_with(http2::Server Components::*server) {
    return
        [this, server](std::unique_ptr<Stream> stream, Bytes received, http2::Server::Place place) {
          ((*all).*server).serve(std::move(stream), std::move(received), std::move(place));
        };
  }
};

Node::Node(World& world, replica::ReplicaOptions replica, Options options)
    : Node(world, std::move(replica), std::move(options), std::make_unique<Host>()) {}

Node::Node(World& world, replica::ReplicaOptions replica, Options options,
           std::unique_ptr<Host> host)
    : Replica(world, host->registry_group(std::move(replica)), host.get()), host_(std::move(host)) {
  host_->all.emplace(world, *this, std::move(options));
}

Node::~Node() = default;

const placement::Registry& Node::registry() const { return host_->all->context.registry(); }

const Parts& Node::parts() const { return host_->parts(); }

}  // namespace plumbline::partition
