#include "scenarios/servers/server_cluster.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

#include "real/harness/server/own_workload.h"
#include "real/harness/server/script_verdict.h"
#include "real/harness/server/server_system.h"
#include "sim/trace_details.h"
#include "sim/vitals.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kServerEnded{"server.ended", "the server of {a:name} ends with {b:name}"};

constexpr NodeId kStoreObserverNode{999};
// That observer asks each node twenty times a second, which would cost more than the clients do.
constexpr std::int64_t kStoreObserverDriftPpm = -800'000;
constexpr Duration kRestartAfter = seconds(1);
constexpr const char* kLogFolder = "nodes";

}  // namespace

ServerCluster::ServerCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                             sim::Options options, std::shared_ptr<const PreparedServer> server)
    : SimCluster(system, scenario, std::move(options)),
      server_(std::move(server)),
      script_system_(harness::server_system(file(), kLogFolder)) {
  recorder().umpire() = nullptr;
  for (const NodeId node : nodes()) nodes_state_[node];
}

// The nodes use members of this class, which end before the simulation does.
ServerCluster::~ServerCluster() {
  simulation().set_after_event({});
  if (sim::TraceDetails* details = simulation().trace().details())
    details->mishaps.set_find_fault({});
  for (const NodeId node : simulation().nodes()) simulation().kill(node);
}

void ServerCluster::fail(programs::Failure failure) {
  if (failure_) return;
  failure_ = std::move(failure);
  simulation().abort_run(failure_->property);
}

Status ServerCluster::open_hosts() {
  hosts::Options options = server_->hosts;
  options.on_stop = [this](NodeId host, const std::string& kind, const std::string& text) {
    fail(programs::failure_of(simulation().name(host), {kind, text}, ""));
  };
  const auto hosts = hosts::Hosts::open(simulation(), std::move(options));
  if (!hosts) return hosts.error();
  commands_ = std::make_shared<HostCommands>(
      *hosts, [this](NodeId host, const std::string& log, const std::string& line) {
        const std::string name = std::filesystem::path(log).stem();
        if (name.substr(0, name.find('.')) == scenarios::name_of(host))
          harness::judge_log_line(file().declared(), name, line, recorder());
      });
  script_clients_.commands = commands_;
  return {};
}

void ServerCluster::start_observers() {
  simulation().add_node(kScriptNode, "script", [this](World& world) {
    return commands_->boot(world, [&] {
      auto script =
          std::make_unique<harness::ScriptObserver>(world, file(), server_->addresses, kLogFolder);
      script_ = script.get();
      script->attach(*this, scenario());
      script->use(commands_);
      script->ask_seldom_unless([this](NodeId node) { return is_awaited(node); });
      if (const auto& first = scenario().workloads.front(); first.kind == harness::kOwnWorkload)
        script_clients_.own_calls = script->generate(first, random().seed());
      return script;
    });
  });
  simulation().start(kScriptNode);
  if (has_script_clients()) return;
  simulation().add_node(kStoreObserverNode, "observer", [this](World& world) {
    auto observer = system().program->make_observer(world, servers());
    store_observer_ = observer.get();
    if (auto* const group = dynamic_cast<scenarios::GroupObserver*>(store_observer_))
      group->attach(*this, scenario());
    return observer;
  });
  simulation().set_clock_rate(kStoreObserverNode, kStoreObserverDriftPpm);
  simulation().start(kStoreObserverNode);
}

void ServerCluster::start_everything() {
  if (sim::vitals != nullptr) {
    sim::vitals->waits_for_children = true;
    sim::vitals->event_time_max = seconds(120);  // the supervisor finds hangs sooner
  }
  if (const Status opened = open_hosts(); !opened)
    return fail(programs::failure_of("the server", {"cannot-start", opened.error().detail}, ""));
  start_observers();
  insert_prepared_disks();
  for (const NodeId node : nodes()) SimCluster::start(node);
  watch();
}

std::unique_ptr<Node> ServerCluster::make_node(World& world) {
  const NodeId node = world.self;
  std::unique_ptr<Node> host = commands_->boot(world);
  NodeState& state = nodes_state_.at(node);
  state.started = now();
  state.halt.reset();
  state.on_orderly_end = {};
  state.had_disk_errors = has_disk_errors(node);
  state.restarts_at.reset();
  harness::ChildOptions command =
      server_->command(node, std::string(harness::kSetUp) + harness::kStart);
  command.environment = script_->variables_of(node);
  state.server = commands_->launch(node, command, harness::Commands::Lines::kLogged,
                                   [this, node] { server_ended(node); });
  return host;
}

std::unique_ptr<Node> ServerCluster::make_client(const scenarios::Workload& workload,
                                                 scenarios::ClientContext context) {
  if (!has_script_clients()) return SimCluster::make_client(workload, context);
  recorder().reference() = &script_clients_;
  return commands_->boot(context.world, [&] {
    return script_system_.find_workload(workload.name)
        ->make_client({context.world, context.slot, context.recorder, context.random,
                       context.scenario, server_->addresses, context.faults_over});
  });
}

// Reads come from the page cache, and TCP hides duplicates. A node without its disk needs an
// operator, and marks exist only in our own code.
bool ServerCluster::can(FaultKind kind) const {
  using enum FaultKind;
  if (kind == kLeaderHunt && !has_script_clients()) return system().has_raft_settings;
  if (kind == kClientPause) return has_script_clients();
  if (const std::optional<bool> by_script = file().can_make(kind)) return *by_script;
  return SimCluster::can(kind) && kind != kStaleRead && kind != kDuplicate && kind != kWipe &&
         family_of(kind) != scenarios::FaultFamily::kMoment;
}

void ServerCluster::start(NodeId node) {
  // The cure of an own fault comes first, and supervise() then starts the node.
  if (is_up(node) || !may_start(node) ||
      (has_halted(node) && nodes_state_.at(node).has_own_fault()))
    return;
  kill(node);
  script_->note_start(node);
  script_clients_.all_dead_since.reset();
  SimCluster::start(node);
}

void ServerCluster::wipe(NodeId node) { empty_disk(node); }

void ServerCluster::wind_down(NodeId node, UniqueFunction<void()> done) {
  if (has_halted(node)) return done();
  NodeState& state = nodes_state_.at(node);
  state.on_orderly_end = std::move(done);
  state.server->signal(SIGTERM);
}

void ServerCluster::server_ended(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  const std::string name = scenarios::name_of(node);
  const std::string how = state.server->ended()->text();
  simulation().tell(kServerEnded, simulation().trace().name(name), simulation().trace().name(how));
  if (state.on_orderly_end) return std::exchange(state.on_orderly_end, {})();
  const auto log = commands_->logs().find(server_->command(node, "").output);
  std::string last;
  if (log != commands_->logs().end()) programs::append_log(last, log->second);
  programs::Failure failure = programs::failure_of(name, {"exit", how}, last);
  state.halt = failure.sentence;
  const bool has_cause = state.had_disk_errors || state.had_mistake || disk_was_damaged(node) ||
                         state.has_own_fault() || script_->is_moving(node) ||
                         (file().restarts_on_exit() && phase_ != Phase::kStart);
  if (has_cause) return;
  if (state.server->ended()->code == 0)
    failure.sentence += "; a server must stay in the foreground";
  fail(std::move(failure));
}

// What an operator or a service manager does for a node.
void ServerCluster::supervise(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  for (auto& [id, fault] : state.own_faults) fault.follow(now());
  if (!simulation().is_up(node)) return state.restarts_at.reset();
  state.logs.follow(commands_->hosts().root_of(node), node, file().declared().logs,
                    [&](const std::string& name, const std::string& bytes) {
                      commands_->add_output(node, kLogFolder + ("/" + name) + ".log", bytes);
                    });
  if (state.restarts_at && *state.restarts_at <= now() && SimCluster::is_up(node)) {
    kill(node);
    return start(node);
  }
  const bool is_in_vain = has_disk_errors(node) || has_open_mistake(node) ||
                          (disk_was_damaged(node) && !state.had_disk_errors);
  if (has_halted(node) && !is_in_vain && now() > state.started + kRestartAfter) start(node);
}

bool ServerCluster::NodeState::has_own_fault() const {
  return !std::ranges::all_of(own_faults, [](const auto& one) { return one.second.is_over(); });
}

bool ServerCluster::is_curing() const {
  return std::ranges::any_of(nodes_state_, [](const auto& one) {
    return one.second.has_own_fault() || one.second.restarts_at;
  });
}

std::set<NodeId> ServerCluster::lost_nodes() const {
  std::set<NodeId> lost;
  for (const NodeId node : nodes()) {
    if (has_halted(node) && disk_was_damaged(node)) lost.insert(node);
  }
  return lost;
}

void ServerCluster::pause_client(std::uint32_t client, bool begins) {
  script_clients_.pause(client, begins, stages_);
}

void ServerCluster::set_own_fault(const Fault& fault, NodeId node, bool begins) {
  auto& own_faults = nodes_state_.at(node).own_faults;
  if (!begins) return own_faults.at(fault.id).end();
  const std::string log = kLogFolder + ("/" + scenarios::name_of(node)) + "-faults.log";
  own_faults.insert_or_assign(
      fault.id, begin_own_fault(file(), server_->addresses, name_of_own(file(), fault), node, log,
                                commands_));
}

bool ServerCluster::has_own_fault_struck(const Fault& fault) const {
  return std::ranges::any_of(nodes_state_, [&](const auto& one) {
    const auto own = one.second.own_faults.find(fault.id);
    return own != one.second.own_faults.end() && own->second.has_struck();
  });
}

}  // namespace plumbline::servers
