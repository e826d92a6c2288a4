#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/partition/audit.h"
#include "scenarios/stores/partition/contract.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/workload/choosing_loop.h"

namespace plumbline::scenarios {
namespace {

using reference::ControlRequest;
using Ranges = std::vector<mkv::Partition>;

constexpr std::size_t kExtraPartitionsMax = 6;
constexpr std::uint32_t kNoSuchNode = 77;
constexpr std::int64_t kGapsEveryMs = 300;
constexpr const char* kRefusals = "wrong changes are refused";

constexpr std::array kEditingStages{"filter:x001", "sanitizer:secret", "sanitizer:origin",
                                    "enricher:origin=\"the\\store=", "enricher:secret="};
// Each pair is refused.
constexpr std::array<std::array<const char*, 2>, 9> kWrongStages{{{"filter", "log"},
                                                                  {"enricher:origin", "log"},
                                                                  {"sanitizer:", "log"},
                                                                  {"sanitiser:secret", "log"},
                                                                  {"apply", "filter:x"},
                                                                  {"apply", "apply"},
                                                                  {"apply", "timestamp"},
                                                                  {"apply", "binlog:0"},
                                                                  {"timestamp:1", "apply"}}};

template <class Request>
Request about(const mkv::Partition& partition) {
  Request request;
  request.set_id(partition.id());
  return request;
}

// Sends each form of each call of the control service, also about partitions that it saw long ago.
class PartitionAdmin final : public ChoosingLoop {
 public:
  explicit PartitionAdmin(ClientContext context)
      : ChoosingLoop(context),
        scenario_(context.scenario),
        store_(context.world, client_options(context, kControlToken)),
        stranger_(context.world,
                  client_options(context, context.slot.id % 2 == 0 ? "" : "simulated")) {}

 private:
  void operate(Yield& yield, std::uint64_t n) override {
    const Ranges all = store_.list_ranges(yield, deadline());
    if (all.empty() || promote(yield, all) || fill_gap(yield, all)) return;
    seen_.push_back(pick(all));
    const mkv::Partition one = one_in(8) ? pick(seen_) : seen_.back();
    inquire(yield, one, "admin-" + std::to_string(unique_value(n)));
    if (!may_disturb()) return;
    const ControlRequest change = draw_change(all, one);
    if (scenario_.option("token") != 0 && one_in(6)) expect_refusal(yield, stranger_, change);
    call(yield, change);
    if (std::holds_alternative<mkv::RmPartRequest>(change))
      fill_gap(yield, store_.list_ranges(yield, deadline()));
  }

  // A replica that is listed as INIT for ever fails the run's liveness.
  void wait_for_roles(Yield& yield) {
    const auto begins = [](const mkv::Partition& one) { return one.state() == mkv::INIT; };
    while (nodes_with_staying_faults(context_.scenario).empty() &&
           std::ranges::any_of(store_.list(yield, deadline()), begins))
      sleep(yield, milliseconds(kGapsEveryMs));
  }

  // A removal that has timed out can take effect at any later time.
  void end(Yield& yield) override {
    while (fill_gap(yield, store_.list_ranges(yield, deadline()))) {
    }
    call(yield, mkv::ListPartRequest());
    const std::string method = pick({"Drain", "Merge", "Move", "Promote", "Snapshot", "Split"});
    expect(!store_.control(yield, method, {}, deadline()).status.ok(), "changes follow the model",
           "the store accepts an empty request of " + method);
    wait_for_roles(yield);
    context_.world.tasks.spawn("fill gaps", [this](Yield& own) {
      for (;;) {
        context_.world.tasks.sleep_until(own, after_ms(kGapsEveryMs));
        fill_gap(own, store_.list_ranges(own, deadline()));
      }
    });
  }

  ControlRequest draw_change(const Ranges& all, const mkv::Partition& one) {
    // Purges and new stages need a removal, so the judged keys get more of those.
    if (one.start() >= reference::kFirstJudgedKey && one_in(4)) return draw_removal(all, one);
    const std::size_t kind = below(20);
    if (kind < 6 && all.size() <= first_splits(scenario_).size() + kExtraPartitionsMax)
      return draw_split(all, one);
    if (kind < 12) return about<mkv::MergeRequest>(one);
    if (kind < 16) {
      auto move = about<mkv::MoveRequest>(one);
      draw_nodes(move);
      move.set_force(one_in(2));
      return move;
    }
    if (kind == 16 && one_in(2) && scenario_.cluster.nodes.low > 3 && !changes_members(scenario_)) {
      mkv::DrainRequest drain;
      drain.set_node(pick(context_.servers).node.value);
      drain.set_force(one_in(2));
      drain.set_accept_loss(true);
      return drain;
    }
    return one_in(2) ? about<mkv::RmPartRequest>(one) : draw_removal(all, one);
  }

  mkv::RmPartRequest draw_removal(const Ranges& all, const mkv::Partition& one) {
    mkv::RmPartRequest remove;
    placement::set_range(remove, placement::range_of(one));
    const Bytes end = one_in(4) ? draw_boundary() : pick(all).end();
    if (one_in(2) && (end.empty() || end > one.start())) remove.set_end(end);
    remove.set_purge(one.start() >= reference::kFirstJudgedKey && !one_in(3));
    return remove;
  }

  Bytes draw_boundary() {
    if (const std::size_t keys = count_judged_keys(scenario_); keys > 0 && one_in(2))
      return judged_key(below(keys));
    return boundary(scenario_,
                    below(2 * static_cast<std::size_t>(scenario_.workloads.front().keys.low)));
  }

  mkv::SplitRequest draw_split(const Ranges& all, const mkv::Partition& any) {
    std::set<Bytes> keys{draw_boundary()};
    const mkv::Partition* parent = &any;
    for (const mkv::Partition& one : all) {
      if (reference::lies_in(*keys.begin(), one) && !one_in(10)) parent = &one;
    }
    for (std::size_t more = below(4); more > 0; --more) {
      if (const Bytes key = draw_boundary(); reference::lies_in(key, *parent)) keys.insert(key);
    }
    auto split = about<mkv::SplitRequest>(*parent);
    for (const Bytes& key : keys) split.add_keys(key);
    return split;
  }

  void draw_nodes(auto& request) {
    const Range allowed = allowed_replicas(scenario_);
    const std::size_t servers = context_.servers.size();
    const auto count = static_cast<std::size_t>(std::clamp<std::int64_t>(
        pick(std::array{1, 2, 2, 3, 3, 3, 3, 4}), allowed.low, allowed.high));
    const std::size_t first = below(servers);
    for (std::size_t i = 0; i < std::min(count, servers); ++i)
      request.add_nodes(context_.servers[(first + i) % servers].node.value);
  }

  // Only the judged keys get other stages or another policy than those of the scenario.
  mkv::AddPartitionRequest draw_add(const mkv::Partition& range) {
    mkv::AddPartitionRequest add;
    placement::set_range(add, placement::range_of(range));
    add.set_policy(policy_of(scenario_));
    if (!seen_.empty() && one_in(4)) add.set_id(pick(seen_).id() + (one_in(2) ? 0 : 10));
    if (one_in(3)) draw_nodes(add);
    if (range.start() < reference::kFirstJudgedKey || !has_logs(scenario_) || one_in(3)) {
      for (const std::string& stage : stages_of(scenario_)) add.add_stages(stage);
      return add;
    }
    if (one_in(5)) add.set_policy(mkv::TWO_PHASE);
    if (audit_of(context_) != nullptr && one_in(2)) add.add_stages(kSlowStage);
    for (std::size_t left = below(4); left > 0; --left) add.add_stages(pick(kEditingStages));
    for (const char* stage : {"timestamp", "log", "replicate", "apply"}) {
      if (one_in(3)) add.add_stages(stage);
    }
    if (!one_in(3)) add.add_stages(pick(std::array{"binlog", "binlog:1", "binlog:4"}));
    return add;
  }

  // Returns whether any keys were without service. A move or a merge could need a node that never
  // returns, so in peace, and with resets, a vacant group keeps its nodes and its range.
  bool fill_gap(Yield& yield, const Ranges& all) {
    const bool resets = scenario_.option("resets") != 0;
    if (resets && reset_lost(yield, all)) return true;
    auto next = std::find_if(all.begin(), all.end(),
                             [](const mkv::Partition& one) { return one.id() == 0; });
    if (next == all.end()) return false;
    mkv::Partition gap = *next;
    if (!context_.faults_over && !resets) {
      while (++next != all.end() && next->id() == 0 && !one_in(4)) gap.set_end(next->end());
      const Bytes key = draw_boundary();
      if (key > gap.start() && reference::lies_in(key, gap) && one_in(3)) {
        if (one_in(2)) {
          gap.set_start(key);
        } else {
          gap.set_end(key);
        }
      }
    }
    mkv::AddPartitionRequest add = draw_add(gap);
    if (resets || (context_.faults_over && may_lose_a_node(scenario_))) {
      add.clear_nodes();
      // During a move, the list also has the new node, which may be the lost one.
      if (!resets && !gap.change().empty()) gap.clear_nodes();
      for (const mkv::Node& node : gap.nodes()) add.add_nodes(node.number());
    }
    call(yield, add);
    return true;
  }

  bool reset_lost(Yield& yield, const Ranges& all) {
    bool has_lost = false;
    for (const mkv::Partition& one : all) {
      if (one.missing().empty()) continue;
      auto reset = about<mkv::ResetRequest>(one);
      reset.set_group(one.id() == 0 ? one.group() : 0);
      reset.set_accept_loss(!one_in(4));
      call(yield, reset);
      has_lost = true;
    }
    return has_lost;
  }

  bool promote(Yield& yield, const Ranges& all) {
    if (scenario_.option("promotions") == 0 || context_.faults_over || one_in(3)) return false;
    const mkv::Partition& one = pick(all);
    if (one.id() == 0) return false;
    auto request = about<mkv::PromoteRequest>(one);
    for (const mkv::Node& node : one.nodes()) {
      request.set_node(node.number());
      if (call(yield, request).status.ok()) return true;
    }
    return false;
  }

  // Calls that leave the partitions as they are.
  void inquire(Yield& yield, const mkv::Partition& one, const std::string& name) {
    const std::size_t kind = below(12);
    if (kind < 2) {
      call(yield, mkv::ListPartRequest());
      const std::string method = pick({"Drain", "Merge", "Move", "Promote", "Snapshot", "Split"});
      expect(!store_.control(yield, method, {}, deadline()).status.ok(), "changes follow the model",
             "the store accepts an empty request of " + method);
    } else if (kind < 4 && has_logs(scenario_)) {
      take_snapshot(yield, one, name);
    } else if (kind == 4) {
      auto reset = about<mkv::ResetRequest>(one);
      reset.set_group(one_in(2) ? one.group() : 0);
      reset.set_accept_loss(scenario_.option("resets") != 0);
      call(yield, reset);
    } else if (kind == 5 && scenario_.option("resets") == 0) {
      call(yield, draw_add(one));
    } else if (kind < 10) {
      expect_refusal(yield, store_, one_in(2) ? draw_wrong_add() : draw_malformed(one));
    }
  }

  void take_snapshot(Yield& yield, const mkv::Partition& one, const std::string& name) {
    auto snapshot = about<mkv::SnapshotRequest>(one);
    snapshot.set_path(name);
    if (one_in(3)) snapshot.set_node(pick(context_.servers).node.value);
    const reference::Tick since =
        audit_of(context_) == nullptr ? 0 : audit_of(context_)->model()->now();
    const http2::Reply reply = call(yield, snapshot);
    mkv::Position position;
    if (audit_of(context_) != nullptr && reply.status.ok() &&
        position.ParseFromString(reply.message))
      audit_of(context_)->expect_export(name, position, snapshot.node() == 0 ? since : 0);
  }

  ControlRequest draw_wrong_add() {
    mkv::AddPartitionRequest add;
    switch (below(12)) {
      case 0: add.set_policy(static_cast<mkv::Policy>(mkv::Policy_ARRAYSIZE)); break;
      case 1: placement::set_range(add, {"x", "x"}); break;
      case 2: add.set_id(std::uint64_t{1} << 32); break;
      case 3: add.set_start(Bytes(placement::kKeyBytesMax + 1, 'x')); break;
      case 4: add.add_stages("filter:" + std::string(1018, 'x')); break;
      case 5:
        add.set_policy(mkv::MEMORY);
        add.add_stages(one_in(2) ? "binlog" : "replicate");
        break;
      case 6:
        add.set_policy(mkv::DISK);
        for (const std::uint32_t node : {1, 2}) add.add_nodes(node);
        break;
      default:
        for (const char* stage : pick(kWrongStages)) add.add_stages(stage);
    }
    return add;
  }

  ControlRequest draw_malformed(const mkv::Partition& one) {
    auto split = about<mkv::SplitRequest>(one);
    auto move = about<mkv::MoveRequest>(one);
    auto remove = about<mkv::RmPartRequest>(one);
    auto promotion = about<mkv::PromoteRequest>(one);
    auto snapshot = about<mkv::SnapshotRequest>(one);
    mkv::ResetRequest reset;
    mkv::DrainRequest drain;
    for (std::size_t left = 2 * below(2); left > 0; --left) {
      split.add_keys(one.start() + "+");
      move.add_nodes(1);
    }
    if (one_in(3)) move.add_nodes(kNoSuchNode);
    if (one_in(2)) {
      remove.set_start(one.start());
    } else {
      remove.clear_id();
    }
    promotion.set_node(kNoSuchNode);
    promotion.set_group(one.group());
    snapshot.set_path(one_in(4) ? std::string(201, 'n') : pick(std::array{"", ".n", "a/b", "\n"}));
    reset.set_group(UINT32_MAX);
    reset.set_accept_loss(true);
    drain.set_node(kNoSuchNode);
    drain.set_force(split.keys_size() != 0);  // no consent makes it a member
    drain.set_accept_loss(drain.force());
    return pick(
        std::array<ControlRequest, 7>{split, move, remove, promotion, snapshot, reset, drain});
  }

  http2::Reply send(Yield& yield, partition::Client& client, const ControlRequest& request) {
    const auto encode = [](const auto& message) { return message.SerializeAsString(); };
    return client.control(yield, reference::method_of(request), std::visit(encode, request),
                          deadline());
  }

  void expect_refusal(Yield& yield, partition::Client& client, const ControlRequest& request) {
    using enum http2::GrpcCode;
    const http2::GrpcCode code = send(yield, client, request).status.code;
    const bool lacks_token = &client == &stranger_;
    const bool is_admitted = code == kOk || code == kAborted || code == kAlreadyExists;
    if (!is_admitted && !(lacks_token && (code == kInvalidArgument || code == kNotFound))) return;
    context_.recorder.object(kRefusals, std::string(reference::method_of(request)) +
                                            " is considered although it " +
                                            (lacks_token ? "lacks the token" : "is malformed"));
  }

  http2::Reply call(Yield& yield, const ControlRequest& request) {
    if (audit_of(context_) == nullptr) return send(yield, store_, request);
    const reference::ControlJudge::Age since = audit_of(context_)->control().now();
    const reference::Tick tick = has_logs(scenario_) ? audit_of(context_)->model()->now() : 0;
    http2::Reply reply = send(yield, store_, request);
    const bool may_name_stranger = changes_members(scenario_) || scenario_.cluster.spares.low > 0;
    if (may_name_stranger && reply.status.message.find("is no member") != std::string::npos)
      return reply;
    audit_of(context_)->control().check(request, since, reply);
    const auto* const remove = std::get_if<mkv::RmPartRequest>(&request);
    if (remove != nullptr && remove->purge() && reply.status.ok())
      audit_of(context_)->check_purged(*remove, tick);
    return reply;
  }

  const Scenario& scenario_;
  partition::Client store_;
  partition::Client stranger_;
  Ranges seen_;
};

}  // namespace

std::unique_ptr<Node> make_partition_admin(ClientContext context) {
  return std::make_unique<PartitionAdmin>(context);
}

}  // namespace plumbline::scenarios
