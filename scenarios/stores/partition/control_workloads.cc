#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/range.h"
#include "nodes/world/address.h"
#include "scenarios/stores/partition/audit.h"
#include "scenarios/stores/partition/control_judge.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kPartitionsMax = 30;
constexpr std::uint64_t kBoundariesPerKey = 3;
constexpr Duration kLookForGapsEvery = milliseconds(200);

// Acts on what any node knows, whether or not another change is in progress.
class ControlLoop : public ChoosingLoop {
 public:
  explicit ControlLoop(ClientContext context)
      : ChoosingLoop(context), store_(context.world, client_options(context)) {}

 protected:
  void call(Yield& yield, const auto& request) {
    PartitionAudit* const audit = audit_of(context_);
    const auto since = audit == nullptr ? reference::ControlJudge::Age() : audit->control().now();
    const http2::Reply reply = store_.control(yield, reference::method_of(request),
                                              request.SerializeAsString(), deadline());
    // The judge does not know the members.
    if (audit != nullptr && !reply.status.ok() &&
        reply.status.message.find("is no member") == std::string::npos)
      audit->control().check(request, since, reply);
  }

  partition::Client store_;
};

class PartitionOperator : public ControlLoop {
 public:
  using ControlLoop::ControlLoop;

 private:
  void operate(Yield& yield, std::uint64_t) override {
    const std::vector<mkv::Partition> all = store_.list(yield, deadline());
    if (fill_gap(yield, all) || !may_disturb()) return;
    const mkv::Partition& any = all[draw("operator.partition", all.size())];
    const std::uint64_t kind = draw("operator.kind", 10);
    if (kind < 3 && all.size() < kPartitionsMax) return split(yield, all);
    if (kind < 6) {
      mkv::MergeRequest request;
      request.set_id(any.id());
      return call(yield, request);
    }
    if (kind < 9 && placement::guarantee_of(any.policy()).replicated) return move(yield, any);
    // The values stay, so clients must find them again.
    mkv::RmPartRequest request;
    request.set_id(any.id());
    call(yield, request);
    add(yield, placement::range_of(any));
  }

  // A removal that has timed out can take effect at any later time, so the operator keeps watching
  // until the run ends.
  void end(Yield& yield) override {
    while (fill_gap(yield, store_.list(yield, deadline()))) {
    }
    World& world = context_.world;
    world.tasks.spawn("fill gaps", [this](Yield& own) {
      for (;;) {
        sleep(own, kLookForGapsEvery);
        fill_gap(own, store_.list(own, deadline()));
      }
    });
  }

  bool fill_gap(Yield& yield, const std::vector<mkv::Partition>& all) {
    placement::Range gap;
    auto next = all.begin();
    for (; next != all.end() && next->start() <= gap.start; ++next) {
      if (next->end().empty()) return false;
      gap.start = next->end();
    }
    if (next != all.end()) gap.end = next->start();
    add(yield, gap);
    return true;
  }

  void add(Yield& yield, placement::Range range) {
    mkv::AddPartitionRequest request;
    placement::set_range(request, range);
    request.set_policy(policy_of(context_.scenario));
    for (const std::string& stage : stages_of(context_.scenario)) request.add_stages(stage);
    call(yield, request);
  }

  void split(Yield& yield, const std::vector<mkv::Partition>& all) {
    const auto keys = static_cast<std::uint64_t>(context_.scenario.workloads.front().keys.low);
    mkv::SplitRequest request;
    request.add_keys(boundary(context_.scenario, draw("operator.key", kBoundariesPerKey * keys)));
    for (const mkv::Partition& one : all) {
      if (placement::range_of(one).contains(request.keys(0))) request.set_id(one.id());
    }
    call(yield, request);
  }

  // Mostly to three nodes, sometimes to two.
  void move(Yield& yield, const mkv::Partition& partition) {
    const std::vector<Server>& servers = context_.servers;
    const std::size_t count =
        std::min<std::size_t>(servers.size(), draw("operator.replicas", 3) == 0 ? 2 : 3);
    const std::uint64_t first = draw("operator.node", servers.size());
    mkv::MoveRequest request;
    request.set_id(partition.id());
    for (std::size_t i = 0; i < count; ++i)
      request.add_nodes(servers[(first + i) % servers.size()].node.value);
    call(yield, request);
  }
};

class ExportClient : public ControlLoop {
 public:
  using ControlLoop::ControlLoop;

 private:
  // The audit knows the rows only of partitions with a log.
  void operate(Yield& yield, std::uint64_t n) override {
    const std::vector<mkv::Partition> all = store_.list(yield, deadline());
    if (all.empty() || !placement::guarantee_of(all.front().policy()).replicated) return;
    mkv::SnapshotRequest request;
    request.set_id(all[draw("operator.partition", all.size())].id());
    request.set_path(std::to_string(unique_value(n)));
    call(yield, request);
  }
};

// R-mkv-9: calls the control service of one node without a pause, whatever the answers are. An
// operation lasts for `timeout_ms`, so the flood continues for a while after the last fault.
class FloodClient : public ChoosingLoop {
 public:
  explicit FloodClient(ClientContext context)
      : ChoosingLoop(context),
        server_(client_options(context).servers.front()),
        connections_(context.world) {}

 private:
  void operate(Yield& yield, std::uint64_t /*n*/) override {
    World& world = context_.world;
    const Instant end = world.clock.now() + milliseconds(context_.slot.spec.timeout_ms);
    const auto call = [&](const Address& address, const char* method) {
      return connections_.call(yield, address, method, {}, {.deadline = end});
    };
    if (mkv::Partitions found;
        !control_ && found.ParseFromString(call(server_, "/mkv.DataPlane/Locate").message)) {
      control_ = parse_address(found.control());
    }
    while (control_ && world.clock.now() < end) {
      if (call(*control_, "/mkv.ControlPlane/ListPart").unprocessed) break;
    }
    world.tasks.sleep_until(yield, end);
  }

  Address server_;
  Result<Address> control_ = Error{Errc::kInvalid, "not known yet"};
  partition::Connections connections_;
};

}  // namespace

std::unique_ptr<Node> make_partition_flood(ClientContext context) {
  return std::make_unique<FloodClient>(context);
}

std::unique_ptr<Node> make_partition_operator(ClientContext context) {
  return std::make_unique<PartitionOperator>(context);
}

std::unique_ptr<Node> make_partition_exporter(ClientContext context) {
  return std::make_unique<ExportClient>(context);
}

}  // namespace plumbline::scenarios
