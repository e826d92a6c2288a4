// The part of ServerCluster that does for containers what a deployment does: it stops them within
// their grace period, and puts new ones in their place.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "sim/linux/hosts/replacement.h"
#include "sim/linux/protocol/socket_notes.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kGraceEnds{"container.killed", "the grace period of {a:name} is over"};
constexpr trace::Kind kReplaced{"container.replaced",
                                "a new container has the image {a:name} and the address {b:name}"};

}  // namespace

void ServerCluster::stop_container(NodeId node, UniqueFunction<void()> done) {
  NodeState& state = nodes_state_.at(node);
  state.on_orderly_end = [this, node, &state, done = std::move(done)]() mutable {
    done();
    if (state.is_start_due) at(now(), [this, node] { nemesis_->start_if_free(node); });
  };
  const harness::Container& container = *present_file().container_of(node);
  state.server->signal(container.stop_signal);
  at(now() + container.stops_within, [this, node, &state, life = simulation().incarnation(node)] {
    if (!is_stopping(node) || simulation().incarnation(node) != life) return;
    simulation().tell(kGraceEnds, simulation().trace().name(file().name_of(node)));
    state.has_outlasted_grace = true;
    std::exchange(state.on_orderly_end, {})();
  });
}

bool ServerCluster::is_stopping(NodeId node) const {
  return simulation().is_up(node) && nodes_state_.at(node).on_orderly_end;
}

// A shrunk run may lack any step of a deployment, but no service comes before its migration.
bool ServerCluster::plan_replacement(const Fault& fault, NodeId node) {
  NodeState& state = nodes_state_.at(node);
  if (fault.kind == FaultKind::kReplace)
    return state.is_replacement_due =
               state.is_replacement_due || !script_->lifecycles().rests(node);
  const auto is_behind = [this](const harness::Container::Need& need) {
    return need.until == harness::Container::Need::Until::kCompleted &&
           server_->second_layouts.contains(need.node) && !nodes_state_.at(need.node).is_upgraded;
  };
  const bool goes_on = fault.amount == 0;
  if (!server_->second_layouts.contains(node) || state.is_upgraded == goes_on ||
      (goes_on && std::ranges::any_of(file().container_of(node)->needs, is_behind)))
    return false;
  state.is_upgraded = goes_on;
  return state.is_replacement_due = true;
}

// REQUIRES: the node is down.
void ServerCluster::replace_container(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  if (layouts_.empty()) layouts_ = server_->hosts.layouts;
  supervisor::HostLayout& layout = layouts_[node.value - 1];
  supervisor::HostLayout next =
      state.is_upgraded ? server_->second_layouts.at(node) : server_->hosts.layouts[node.value - 1];
  const bool is_fixed = !file().services()[node.value - 1].address.empty();
  if (!is_fixed) last_address_ = hosts::next_address(layouts_, last_address_, layout.address);
  next.address = is_fixed ? layout.address : last_address_;
  sim::DiskState disk = simulation().disk(node).copy();
  hosts::keep_only_volumes(disk, layout, next);
  simulation().swap_disk(node, disk);
  if (std::exchange(state.runs_upgrade, state.is_upgraded) != state.is_upgraded)
    script_->change_version(node);
  script_->lifecycles().note_replacement(node);
  simulation().tell(kReplaced,
                    simulation().trace().name(present_file().services()[node.value - 1].image),
                    simulation().trace().name(supervisor::dotted(next.address)));
  commands_->hosts().change_layout(node, layout = std::move(next));
}

// Like a fatal signal, it is a failure whatever the restart policy says.
void ServerCluster::note_out_of_memory(NodeId node, std::int64_t bytes) {
  const auto mib = [](std::int64_t size) { return static_cast<double>(size) / (1 << 20); };
  const std::string name = file().name_of(node);
  programs::Failure failure = programs::failure_of(name, {"exit", ""}, log_of(node));
  failure.property = "out-of-memory";
  failure.detail.clear();
  failure.sentence = fmt::format(
      "{} was killed, because it had at least {:.1f} MiB of memory, and its limit is {:.1f} MiB",
      name, mib(bytes), mib(server_->hosts.layouts[node.value - 1].container->memory_bytes));
  fail(std::move(failure));
}

std::vector<std::string> ServerCluster::cautions_about_containers() const {
  std::vector<std::string> cautions;
  std::map<std::string, std::vector<std::string>> untested;  // by key
  for (const auto& [node, state] : nodes_state_) {
    const harness::Container* const container = file().container_of(node);
    if (container == nullptr) continue;
    const std::string name = file().name_of(node);
    for (const std::string& key : container->untested_keys) untested[key].push_back(name);
    if (state.has_outlasted_grace) {
      cautions.push_back(name +
                         " did not end at its stop signal, and was killed after stop_grace_period");
    }
    if (state.leads_the_test && !std::ranges::contains(scenario().on_hosts().spared, node.value) &&
        !std::ranges::contains(file().declared().exposed, name)) {
      cautions.push_back(name +
                         " leads the test, but faults hit it too; give it the label "
                         "plumbline.spared, as \"true\" or as \"false\"");
    }
  }
  for (const auto& [key, names] : untested) {
    cautions.push_back(
        fmt::format("{} has no model, so {} ran without that limit", key, fmt::join(names, ", ")));
  }
  return cautions;
}

}  // namespace plumbline::servers
