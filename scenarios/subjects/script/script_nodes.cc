// The part of ScriptRun that does for each node what an operator or a service manager would.

#include <fnmatch.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/script_run.h"
#include "scenarios/system/preflight_progress.h"

namespace plumbline::harness {
namespace {

constexpr Duration kRestartAfter = seconds(1);
constexpr Duration kRunsOnDamageFor = seconds(1);
constexpr Duration kRefusesAfterIoErrorFor = seconds(3);

constexpr std::pair<int, std::string_view> kFatalSignals[] = {
    {SIGSEGV, "SIGSEGV"}, {SIGABRT, "SIGABRT"}, {SIGBUS, "SIGBUS"},  {SIGILL, "SIGILL"},
    {SIGFPE, "SIGFPE"},   {SIGSYS, "SIGSYS"},   {SIGTRAP, "SIGTRAP"}};

// A shell exits with 128 and the signal that has ended its child.
bool has_ended_by(ProcessEnd end, int signal) {
  return end.code == (end.by_signal ? signal : 128 + signal);
}

// A handler of the signal may also exit, as that of Go does. The stack then names the signal.
bool is_by_fatal_signal(ProcessEnd end, const frames::Stacks& stacks) {
  return std::ranges::any_of(kFatalSignals, [&](const auto& signal) {
    const auto has_got = [&](const frames::Stack& stack) { return stack.cause == signal.second; };
    return has_ended_by(end, signal.first) ||
           (end.code != 0 && std::ranges::any_of(stacks, has_got));
  });
}

programs::Failure failure_of_end(const std::string& node, ProcessEnd end, std::string_view log,
                                 frames::Stacks stacks) {
  programs::Failure failure = programs::failure_of(node, {"exit", end.text()}, log);
  failure.stacks.clear();  // the log may have those of an earlier start
  programs::add_stacks_of(node, std::move(stacks), failure.stacks);
  return failure;
}

// Some servers stop by a deliberate segmentation fault, but those first log the reason.
bool is_accident(ProcessEnd end, std::string_view log) {
  constexpr std::string_view kErrors[] = {"nput/output error", "I/O error", "o space left", "EIO",
                                          "ENOSPC"};
  return has_ended_by(end, SIGSEGV) &&
         std::ranges::none_of(kErrors, [&](auto error) { return log.find(error) != log.npos; });
}

}  // namespace

bool ScriptRun::NodeState::has_own_fault() const {
  return !std::ranges::all_of(own_faults, [](const auto& one) { return one.second.is_over(); });
}

void ScriptRun::supervise(NodeId node, NodeState& state) {
  scenarios::Cluster& cluster = world_.cluster;
  for (auto& [id, fault] : state.own_faults) fault.follow(now());
  state.was_ready = state.was_ready || script_.is_ready(node);
  // A node that serves again before the final phase has repaired itself, and is awaited there.
  const bool has_waited = state.may_refuse || std::max(calm_since(world_.periods), state.started) <
                                                  now() - repair_time();
  const bool is_settled = state.may_refuse && phase_ > Phase::kFaults;
  state.may_refuse = is_damaged(node) && has_waited && (is_settled || refuses_clients(node));
  const bool has_halted = cluster.has_halted(node);
  // After EIO a server cannot know what its files hold, so it may refuse until it is restarted.
  if (state.had_io_error && calm_since(world_.periods) < now() - kRefusesAfterIoErrorFor &&
      refuses_clients(node))
    state.restarts_at = now();
  if (state.restarts_at && *state.restarts_at <= now()) {
    state.restarts_at.reset();
    if (!cluster.is_up(node) && !has_halted) return;
    if (!has_halted) cluster.kill(node);
    return cluster.start(node);
  }
  const bool is_in_vain = state.has_disk_errors || state.is_mistake_open ||
                          (is_damaged(node) && !state.had_disk_errors);
  if (has_halted && !is_in_vain && now() > state.started + kRestartAfter) cluster.start(node);
}

// The cure of an own fault comes first, and supervise() then starts the node.
bool ScriptRun::may_start(NodeId node) const {
  return !world_.cluster.is_up(node) && script_.is_in_service(node) &&
         !(world_.cluster.has_halted(node) && nodes_.at(node).has_own_fault());
}

void ScriptRun::note_restart(NodeId node) {
  // After a crash in the first start, an operator would repeat the same command. So NODE_RESTARTS
  // stays 0, and the node has all of START_WITHIN again.
  NodeState& state = nodes_.at(node);
  if (phase_ == Phase::kStart && !state.exit) began_[Phase::kStart] = now();
  if (phase_ == Phase::kStart) {
    script_.forget(node);
  } else {
    script_.note_start(node);
  }
  if (std::exchange(state.is_exit_by_policy, false) && phase_ != Phase::kStart)
    ++restarts_by_policy_;
  world_.clients.all_dead_since.reset();
  state.started = now();
  state.was_ready = false;
  state.had_disk_errors = state.is_disk_full;
  state.had_io_error = false;
  state.exit.reset();
  state.restarts_at.reset();
}

bool ScriptRun::has_cause_to_end(NodeId node, ProcessEnd end, std::string_view log) const {
  const NodeState& state = nodes_.at(node);
  return (state.had_disk_errors && !is_accident(end, log)) || state.mistake || is_damaged(node) ||
         state.has_own_fault() || script_.is_moving(node);
}

void ScriptRun::note_exit(NodeId node, ProcessEnd end, bool was_asked, std::string_view log,
                          frames::Stacks stacks) {
  if (phase_ < Phase::kFaults) {
    scenarios::PreflightProgress::note_event(
        now(), file().name_of(node) + " has ended with " + end.text());
  }
  const bool is_fatal = is_by_fatal_signal(end, stacks);
  // On SIGTERM, etcd dies of the signal, a JVM exits with 143, and NATS with 1.
  const Container* const container = file().container_of(node);
  const int stop_signal = container != nullptr ? container->stop_signal : SIGTERM;
  if (was_asked && !is_fatal && (!end.by_signal || end.code == stop_signal)) return;
  const Lifecycles::After after = script_.lifecycles().note_exit(node, end);
  if (after == Lifecycles::After::kRests) return;
  programs::Failure failure = failure_of_end(file().name_of(node), end, log, std::move(stacks));
  NodeState& state = nodes_.at(node);
  state.exit = failure.sentence;
  if (has_cause_to_end(node, end, log)) return;
  state.is_exit_by_policy = !is_fatal && ((file().restarts_on_exit() && phase_ != Phase::kStart) ||
                                          after == Lifecycles::After::kRestarts);
  if (state.is_exit_by_policy) return;
  if (end.code == 0) failure.sentence += "; a server must stay in the foreground";
  fail(std::move(failure));
}

void ScriptRun::note_crash_of_child(NodeId node, ProcessEnd end, std::string_view log,
                                    frames::Stacks stacks) {
  if (has_cause_to_end(node, end, log)) return;
  programs::Failure failure = failure_of_end(file().name_of(node), end, log, std::move(stacks));
  failure.sentence.insert(0, "a process of ");
  fail(std::move(failure));
}

// ---- disks ----

// A server may learn of a full disk without a failed call, from statfs.
void ScriptRun::note_disk_fault(NodeId node, const scenarios::DiskFault& fault) {
  NodeState& state = nodes_.at(node);
  state.is_disk_full = fault.full;
  state.has_disk_errors =
      fault.full || fault.read_error_ppm + fault.write_error_ppm + fault.sync_error_ppm > 0;
  state.had_disk_errors = state.had_disk_errors || fault.full;
}

void ScriptRun::note_io_error(NodeId node) {
  NodeState& state = nodes_.at(node);
  state.had_disk_errors = state.had_io_error = true;
}

void ScriptRun::note_damage(NodeId node) { nodes_.at(node).restarts_at = now() + kRunsOnDamageFor; }

void ScriptRun::note_mistake(NodeId node, scenarios::FaultKind kind) {
  using enum scenarios::FaultKind;
  NodeState& state = nodes_.at(node);
  state.mistake = kind;
  state.is_mistake_open = kind == kMissingFile || kind == kSiblingDisk;
}

void ScriptRun::note_end_of_mistake(NodeId node, bool is_undone) {
  NodeState& state = nodes_.at(node);
  if (std::exchange(state.is_mistake_open, false) && is_undone) state.mistake.reset();
}

// The operator returns a missing file only to a server that has ended.
bool ScriptRun::is_damaged(NodeId node) const {
  const NodeState& state = nodes_.at(node);
  return world_.is_damaged(node) ||
         (state.mistake == scenarios::FaultKind::kMissingFile && !state.is_mistake_open);
}

bool ScriptRun::refuses_clients(NodeId node) const {
  // Test commands do not show which node has refused them.
  if (!script_.is_ready(node) || tests() != nullptr) return true;
  if (world_.store != nullptr) return !world_.store->has_recovered();
  const std::string name = file().name_of(node);
  const std::vector<checker::Operation>& operations = world_.recorder.history().operations;
  for (auto last = operations.rbegin(); last != operations.rend(); ++last) {
    const checker::Operation& op = *last;
    if (op.returned_at != checker::kNever && op.server() == name)
      return op.outcome != checker::Outcome::kOk;
  }
  return false;
}

bool ScriptRun::do_damaged_nodes_serve() const {
  return std::ranges::none_of(world_.cluster.nodes(), [this](NodeId node) {
    return is_damaged(node) && refuses_clients(node);
  });
}

std::set<NodeId> ScriptRun::lost_nodes() const {
  std::set<NodeId> lost;
  for (const auto& [node, state] : nodes_) {
    if (state.may_refuse || (is_damaged(node) && world_.cluster.has_halted(node)))
      lost.insert(node);
  }
  return lost;
}

// If the clients only read, all data is from the start.
bool ScriptRun::counts_writes_of(NodeId node) const {
  const auto only_reads = [](const auto& slot) { return slot.spec.read_ppm == 1'000'000; };
  return (phase_ != Phase::kStart && nodes_.at(node).was_ready) ||
         std::ranges::all_of(world_.slots, only_reads);
}

// In the preflight, a runtime may still fill its caches of compiled code.
void ScriptRun::note_write_elsewhere(NodeId node, const std::string& path) {
  constexpr std::size_t kPathsMax = 1'000;
  const bool is_log = std::ranges::any_of(file().declared().logs, [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), path.c_str(), 0) == 0;
  });
  if (phase_ >= Phase::kFaults && !is_log && writers_elsewhere_.size() < kPathsMax)
    writers_elsewhere_.emplace(path, node);
}

// ---- own faults ----

void ScriptRun::set_own_fault(const scenarios::Fault& fault, NodeId node, bool begins) {
  auto& own_faults = nodes_.at(node).own_faults;
  if (!begins) return own_faults.at(fault.id).end();
  own_faults.insert_or_assign(
      fault.id, begin_own_fault(file(), world_.servers, name_of_own(file(), fault), node,
                                log_of(file().name_of(node) + "-faults"), world_.clients.commands));
}

bool ScriptRun::has_own_fault_struck(const scenarios::Fault& fault) const {
  return std::ranges::any_of(nodes_, [&](const auto& one) {
    const auto own = one.second.own_faults.find(fault.id);
    return own != one.second.own_faults.end() && own->second.has_struck();
  });
}

bool ScriptRun::is_curing() const {
  return std::ranges::any_of(
      nodes_, [](const auto& one) { return one.second.has_own_fault() || one.second.restarts_at; });
}

}  // namespace plumbline::harness
