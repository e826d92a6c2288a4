// The part of ServerCluster that crashes a node just before one of its file calls.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "scenarios/subjects/command/crash_points/call_text.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"

namespace plumbline::servers {
namespace {

using Kind = sim::FileCall::Kind;

constexpr trace::Kind kCrashAtCall{"fault.at_call", "{a:name} {b:name}"};

// harness::kSetUp makes this file, and then syncs the whole disk.
constexpr const char* kSetUpMark = "data.complete";
constexpr std::uint64_t kKillPpm = 200'000;
constexpr std::uint64_t kInsistingPpm = 125'000;

// Of a start with so many ranks. Before the first call, a start has changed nothing.
std::uint64_t rank_in_turn(std::uint64_t turn, std::uint64_t ranks) {
  return 2 + turn % (std::max<std::uint64_t>(2, ranks) - 1);
}

bool is_sync(const sim::FileCall& call) {
  return call.kind == Kind::kSync || call.kind == Kind::kSyncFolder || call.kind == Kind::kSyncAll;
}

}  // namespace

void ServerCluster::crash_at_call(const Fault& fault, UniqueFunction<void(NodeId)> struck) {
  waiting_crashes_.push_back({fault, now(), std::move(struck)});
}

std::map<NodeId, std::uint64_t> ServerCluster::start_ranks() const {
  std::map<NodeId, std::uint64_t> ranks;
  for (const auto& [node, state] : nodes_state_) ranks[node] = state.ranks_so_far;
  return ranks;
}

void ServerCluster::begin_counting(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  state.calls.note_start();
  state.is_starting = true;
  state.is_set_up =
      file().container_of(node) != nullptr || simulation().disk(node).names().contains(kSetUpMark);
  if (state.start_ranks == 0 && server_->start_ranks.contains(node))
    state.start_ranks = server_->start_ranks.at(node);
  if (state.ranks_so_far > 0) state.start_ranks = std::exchange(state.ranks_so_far, 0);
  // Consecutive seeds and starts take consecutive ranks, so that a few cover a short start.
  const std::uint64_t turn = random().seed() + simulation().incarnation(node).value;
  state.picked_rank = rank_in_turn(turn, state.start_ranks);
}

void ServerCluster::before_file_call(NodeId node, const sim::FileCall& call) {
  NodeState& state = nodes_state_.at(node);
  if (simulation().is_dying(node)) return;
  // A script does not promise that setup() survives a crash.
  if (!state.is_set_up) {
    state.is_set_up =
        call.kind == Kind::kSyncAll && simulation().disk(node).names().contains(kSetUpMark);
    return;
  }
  if (!crash::is_crash_point(call)) return;
  if (crash_run_) return node == kCrashedNode ? reach_crash_point(&call) : void();
  const CallCounts::Counted counted = state.calls.count(call);
  state.is_starting = run_->phase() == Phase::kStart
                          ? !script_->has_called_setup_cluster()
                          : state.is_starting && !script_->is_ready(node);
  if (state.is_starting) state.ranks_so_far = state.calls.ranks();
  if (!state.is_starting) state.has_written_in_service = true;
  const auto waiting = std::ranges::find_if(waiting_crashes_, [&](const WaitingCrash& one) {
    return may_crash(node, one) && picks(node, one.fault, counted);
  });
  if (waiting == waiting_crashes_.end()) return;

  // A kill keeps mappings and shared memory, and only at a sync are those not ahead of the call.
  const Key key = Key("crash").with(waiting->fault.id);
  const bool only_kills = is_sync(call) && random().chance(key.of("crash.kills"), kKillPpm);
  const std::string text =
      fmt::format("{} before call {} of its start, {}", only_kills ? "was killed" : "lost power",
                  counted.number, crash::describe_call(call, server_->hosts.folder));
  crash_texts_[waiting->fault.id] = text;
  simulation().tell(kCrashAtCall, simulation().trace().name(file().name_of(node)),
                    simulation().trace().name(text));
  if (only_kills) {
    kill(node);
  } else {
    const sim::DiskState& disk = simulation().disk(node);
    crash::CrashedDisk crashed =
        crash::crash_copy(disk, draw_crash_case(sim::list_crash_cases(disk), random(), key));
    simulation().cut_power(node, std::move(crashed.disk), std::move(crashed.losses));
  }
  if (state.is_starting) state.ranks_so_far = 0;
  script_->forget(node);
  auto struck = std::move(waiting->struck);
  waiting_crashes_.erase(waiting);
  struck(node);
}

// Many servers need an operator after the loss of a majority, so it joins no other fault.
bool ServerCluster::may_crash(NodeId node, const WaitingCrash& crash) const {
  const Fault& fault = crash.fault;
  const NodeState& state = nodes_state_.at(node);
  if (std::ranges::count(fault.nodes, node.value) == 0 ||
      harness::calm_since(fault_periods()) > now() || run_->is_curing() ||
      run_->are_faults_stopped() || script_->members().changing)
    return false;
  // setup_cluster() is not repeated after a crash, and the preflight expects no fault.
  if (fault.only == scenarios::kInFirstStart)
    return run_->phase() == Phase::kStart && state.is_starting;
  if (run_->phase() != Phase::kFaults) return false;
  if (fault.only == scenarios::kInRecovery) return state.is_starting && state.started > crash.since;
  // A fault that waits for its trigger may begin at any moment.
  if (nemesis_->waits_for()) return false;
  // After a full disk, a restart would hide a server that never writes again.
  return script_->has_recovered() &&
         (fault_periods().empty() || fault_periods().back().fault.kind != FaultKind::kDiskFull);
}

bool ServerCluster::picks(NodeId node, const Fault& fault, const CallCounts::Counted& call) {
  if (fault.amount > 0) return std::cmp_equal(call.number, fault.amount);
  const Key key = Key("crash.picked").with(node).with(simulation().incarnation(node));
  if (fault.only.empty())
    return random().chance(key.with(call.number).with(fault.id),
                           std::max(call.rarity_ppm, fault.insists ? kInsistingPpm : 0));
  const NodeState& state = nodes_state_.at(node);
  if (fault.amount == 0) return call.rank == state.picked_rank;
  return call.rank ==
         rank_in_turn(static_cast<std::uint64_t>(-fault.amount - 1), state.start_ranks);
}

}  // namespace plumbline::servers
