#include "scenarios/stores/procedures/system.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/stores/controller/api/audit.h"
#include "scenarios/stores/procedures/advisee.h"
#include "scenarios/stores/procedures/deadlines.h"
#include "scenarios/stores/procedures/full_disks.h"
#include "scenarios/stores/procedures/slow_clients.h"
#include "scenarios/stores/procedures/survivor.h"
#include "scenarios/stores/ring/ring_audit.h"

namespace plumbline::procedures {
namespace {

constexpr const char* kWorkload = "procedures";
constexpr const char* kSlowClientsWorkload = "slow-clients";
constexpr const char* kDeadlinesWorkload = "deadlines";
// For five members, a clone and a discovery.
constexpr std::size_t kMachinesMin = 7;
constexpr Duration kWatchEvery = milliseconds(250);

class OperatedCluster final : public scenarios::SimCluster {
 public:
  OperatedCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                  sim::Options options)
      : SimCluster(system, scenario, std::move(options)) {
    for (const scenarios::Server& server : servers())
      site.machines.push_back({server.node, server.address, {"peer-" + server.address.host}});
    // An audit follows one cluster. With small disks the operator makes no slip, and so no other.
    if (scenario.disk.capacity_kib.low != 0) {
      site.ring_audit = &ring_audit_;
      if (system.name == "controller")
        controller_audit_.emplace(simulation(), this->scenario(), recorder(),
                                  controller::Options());
    }
    recorder().reference() = this;
  }

  // The slips are the faults, and the operator decides which nodes run.
  bool can(scenarios::FaultKind /*kind*/) const override { return false; }
  bool may_start(NodeId /*node*/) const override { return false; }
  bool may_halt(NodeId /*node*/, const std::string& /*reason*/) const override { return true; }
  bool must_serve(const std::set<NodeId>& /*healthy*/) const override { return false; }
  bool has_recovered(const std::set<NodeId>& /*outside*/) const override { return true; }
  std::vector<scenarios::Stall> stalls(const std::set<NodeId>& /*outside*/) const override {
    return {};
  }
  std::uint64_t damages(NodeId node) const override {
    return site.machines.at(node.value - 1).old_disks;
  }
  // The hooks of the store's system expect its own nodes.
  void after_event(NodeId node) override {
    if (node.value <= site.machines.size()) site.repeat_if_interrupted(machine_of(node));
    const auto* const own =
        controller_audit_ && node ? dynamic_cast<Process*>(simulation().node(node)) : nullptr;
    if (own != nullptr && own->running_replica() != nullptr)
      controller_audit_->observe(node, *own->running_replica());
  }
  std::string describe(NodeId /*node*/) const override { return "running"; }
  std::vector<scenarios::MemoryPart> memory_of(NodeId /*node*/) const override { return {}; }
  std::uint64_t signature() const override { return site.processes().size(); }

  Site site{simulation(), kind_named(system().name)};
  Judge judge{site, recorder()};
  bool is_over = false;

 private:
  std::unique_ptr<Node> make_node(World& world) override {
    const auto make = site.kind.is_ring() ? make_ring_process : make_raft_process;
    site.plan_interruption(machine_of(world.self), world);
    return make(site, machine_of(world.self), world);
  }
  Machine& machine_of(NodeId node) { return site.machines.at(node.value - 1); }

  scenarios::RingAudit ring_audit_{*this, std::bind_front(&Judge::object, &judge)};
  std::optional<scenarios::api::Audit> controller_audit_;
};

// The first client is the operator. The others write and read at any machine that runs.
class Client final : public Node {
 public:
  explicit Client(const scenarios::ClientContext& context) : context_(context) {
    context.world.tasks.spawn(kWorkload, [this](Yield& yield) {
      auto* const cluster = std::any_cast<OperatedCluster*>(&context_.recorder.reference());
      if (cluster == nullptr || context_.servers.size() < kMachinesMin) {
        context_.recorder.object(
            kWorkload,
            "this workload needs the simulator, 7 nodes and spares, and no other workload");
      } else {
        Console console(yield, context_.world, (*cluster)->site, (*cluster)->judge,
                        context_.slot.id);
        if (context_.slot.id == 1) {
          operate(yield, console);
        } else {
          use(yield, console, **cluster);
        }
        (*cluster)->is_over = true;
      }
      context_.slot.done = true;
    });
  }

 private:
  Key key_for(const char* purpose) const {
    return Key(purpose).with(context_.slot.id).with(operation_);
  }
  std::size_t draw(std::size_t below) {
    return context_.random.below(key_for("procedures.draw").with(draws_++), below);
  }

  void operate(Yield& yield, Console& console) {
    console.site.uses_init = context_.random.below(Key("procedures.uses_init"), 2) == 0;
    if (context_.slot.spec.kind == kSlowClientsWorkload)
      return serve_beside_slow_clients(yield, context_, console, kept_);
    if (context_.slot.spec.kind == kDeadlinesWorkload)
      return renew_through_incidents(yield, context_, console);
    if (context_.scenario.disk.capacity_kib.low != 0)
      return operate_full_disks(yield, context_, console);
    const Draw any = std::bind_front(&Client::draw, this);
    console.site.interrupts = context_.random.below(Key("procedures.interrupts"), 4) != 0;
    watch(console.judge);
    Hands hands(console, any);
    const Draw more = [this, count = std::uint64_t{0}](std::size_t below) mutable {
      return context_.random.below(key_for("procedures.silence_and_init").with(count++), below);
    };
    const auto nodes = static_cast<std::size_t>(context_.scenario.cluster.nodes.low);
    if (console.site.uses_init && more(2) == 0) {
      hands.deploy_listed(nodes, draw(3) == 0, 1 + more(nodes));
    } else {
      hands.deploy(nodes, draw(3) == 0);
    }
    bool goes_on = Advisee(console, hands).settle();
    while (goes_on && operation_++ < context_.slot.spec.operations.high) {
      draws_ = 0;
      if (!context_.random.enabled(key_for("op.enabled"))) continue;
      const bool has_incident = context_.random.below(key_for("procedures.incident"), 4) == 0;
      Plan plan = (has_incident ? draw_incident : draw_procedure)(console.site, any);
      if (Plan rival = plan_rival(console.site);
          !rival.empty() && context_.random.below(key_for("procedures.rival"), 2) == 1) {
        plan = std::move(rival);
        // The same backup gives a ring the same identity, so the judge would see no second store.
        if (const auto& file = plan.front().machine->unit.restore;
            file && console.site.kind.is_ring())
          console.judge.give_up_except(file->keys);
      }
      if (context_.random.below(key_for("procedures.restarts_with_flags"), 2) == 0)
        restart_with_flags(plan);
      if (context_.random.below(key_for("procedures.survivor_lags"), 2) == 1)
        let_survivor_lag(plan);
      for (std::size_t slips = draw(4); slips > 0; --slips) spoil(plan, console.site, any);
      if (console.site.uses_init && more(2) == 0) add_silence_and_init(plan, console.site, more);
      hands.carry_out(plan);
      goes_on = Advisee(console, hands).settle();
    }
  }

  void watch(Judge& judge) {
    judge.watch();
    context_.world.tasks.call_at(context_.world.clock.now() + kWatchEvery,
                                 [this, &judge] { watch(judge); });
  }

  void use(Yield& yield, Console& console, const OperatedCluster& cluster) {
    const scenarios::Range think = context_.slot.spec.think_ms;
    for (; !cluster.is_over; ++operation_) {
      console.sleep(context_.random.between(key_for("workload.think"), milliseconds(think.low),
                                            milliseconds(think.high)));
      const std::vector<Process*> all = console.site.processes();
      if (all.empty()) continue;
      const Machine& machine = all[draw(all.size())]->machine();
      const Judge::Keys keys = console.judge.keys_at(machine);
      if (keys.empty() || draw(2) == 0) {
        console.judge.write(yield, context_.world, machine, context_.slot.id);
      } else {
        console.read(machine,
                     *std::next(keys.begin(), static_cast<std::ptrdiff_t>(draw(keys.size()))));
      }
    }
  }

  scenarios::ClientContext context_;
  std::shared_ptr<void> kept_;  // for tasks that outlast the operator's
  std::int64_t operation_ = 0;
  std::uint64_t draws_ = 0;
};

}  // namespace

scenarios::System with_procedures(scenarios::System store) {
  const auto make_client = [](const scenarios::ClientContext& context) {
    return std::make_unique<Client>(context);
  };
  store.workloads.push_back(
      {kWorkload,
       "in the simulator: the first client carries out procedures of the manual with errors, and "
       "then follows the advice; the others write and read. Needs 7 nodes and spares",
       make_client});
  store.workloads.push_back(
      {kSlowClientsWorkload,
       "in the simulator: reads and frees a full disk while others read backups and long responses "
       "slowly. Needs 7 nodes and spares, `disk.capacity_kib` and `value_bytes`",
       make_client});
  if (store.name != "map" && store.name != "ring") {
    store.workloads.push_back(
        {kDeadlinesWorkload,
         "in the simulator: renews a key with a TTL through one restore, outage or jump of clocks "
         "for each operation. Needs 7 nodes and spares",
         make_client});
  }
  store.make_cluster = [usual = store.make_cluster](
                           const scenarios::System& system, const scenarios::Scenario& scenario,
                           sim::Options options) -> std::unique_ptr<scenarios::SimCluster> {
    const std::string kind = scenario.workloads.size() == 1 ? scenario.workloads.front().kind : "";
    if (kind != kWorkload && kind != kSlowClientsWorkload && kind != kDeadlinesWorkload)
      return usual(system, scenario, std::move(options));
    return std::make_unique<OperatedCluster>(system, scenario, std::move(options));
  };
  return store;
}

}  // namespace plumbline::procedures
