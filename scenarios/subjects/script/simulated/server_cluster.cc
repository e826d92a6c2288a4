#include "scenarios/subjects/script/simulated/server_cluster.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/script_verdict.h"
#include "scenarios/subjects/script/server_system.h"
#include "sim/trace/trace_details.h"
#include "sim/vitals.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kServerEnded{"server.ended", "the server of {a:name} ends with {b:name}"};

constexpr NodeId kStoreObserverNode{999};
// That observer asks each node twenty times a second, which would cost more than the clients do.
constexpr std::int64_t kStoreObserverDriftPpm = -800'000;

}  // namespace

ServerCluster::ServerCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                             sim::Options options, std::shared_ptr<const PreparedServer> server,
                             std::optional<CrashRun> crash_run)
    : SimCluster(system, scenario, std::move(options)),
      server_(std::move(server)),
      script_system_(harness::server_system(file(), kLogFolder)),
      crash_run_(std::move(crash_run)) {
  recorder().umpire() = nullptr;
  for (const NodeId node : nodes()) nodes_state_[node];
}

// The nodes use members of this class, which end before the simulation does.
ServerCluster::~ServerCluster() {
  encounters_.reset();
  run_.reset();
  simulation().set_after_event({});
  if (sim::TraceDetails* details = simulation().trace().details())
    details->mishaps.set_find_fault({});
  for (const NodeId node : simulation().nodes()) simulation().kill(node);
}

void ServerCluster::fail(programs::Failure failure) {
  if (this->failure()) return;
  failure_ = std::move(failure);
  simulation().abort_run(failure_->property);
}

// Only a second run has a complete trace, so seeds pay nothing.
bool ServerCluster::names_callers() const {
  if (crash_run_ && crash_run_->log != nullptr) return crash_run_->log->wants_callers();
  const auto loses_power = [](const Fault& fault) {
    using enum FaultKind;
    return fault.kind == kPowerLoss || fault.kind == kPowerLossAll || fault.kind == kZoneOutage ||
           fault.kind == kCrashAtCall;
  };
  return simulation().trace().details() != nullptr &&
         (crash_run_ || std::ranges::any_of(scenario().faults, loses_power));
}

Status ServerCluster::open_hosts() {
  hosts::Options options = server_->hosts;
  options.names_callers = names_callers();
  options.shares_past = true;
  if (is_in_shared_boot_) options.first_seed = kSeedOfPreflight;
  options.on_stop = [this](NodeId host, const std::string& kind, const std::string& text) {
    const programs::Stopped stopped{
        .kind = kind, .text = text, .stacks = commands_->hosts().take_stacks(host)};
    fail(programs::failure_of(simulation().name(host), stopped, ""));
  };
  options.on_write = [this](NodeId host, const std::string& path) { note_write(host, path); };
  options.on_clock_read = [this](NodeId host, bool is_wall_clock) {
    encounters_->note_clock_read(host, is_wall_clock);
  };
  options.has_unread_damage = [this](NodeId host) { return encounters_->has_unread_damage(host); };
  options.before_file_call = std::bind_front(&ServerCluster::before_file_call, this);
  options.on_record = std::bind_front(&ServerCluster::take_record, this);
  options.cores = core_order();
  options.on_core = [this](NodeId host, const programs::CoreFile& core) {
    note_core({simulation().name(host), now(), core});
  };
  const auto hosts = hosts::Hosts::open(simulation(), std::move(options));
  if (!hosts) return hosts.error();
  commands_ = std::make_shared<HostCommands>(
      *hosts,
      [this](NodeId host, const std::string& log, const std::string& line) {
        const std::string name = std::filesystem::path(log).stem();
        if ((name + ".").starts_with(file().name_of(host) + "."))
          harness::judge_log_line(file().declared(), name, line, recorder());
      },
      [this](NodeId host, const std::string& text) {
        remarks_.add(simulation().name(host), text);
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
      script->ask_when([this](NodeId node) { return questions_for(node); });
      if (!is_in_shared_boot_) start_generator();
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
  if (scenario().on_hosts().shares_boot) begin_shared_boot();
  if (const Status opened = open_hosts(); !opened)
    return fail(programs::failure_of("the server", {"cannot-start", opened.error().detail}, ""));
  start_observers();
  begin_run();
  insert_prepared_disks();
  nemesis_->arm_first_start();
  for (const NodeId node : nodes()) SimCluster::start(node);
  watch();
}

std::unique_ptr<Node> ServerCluster::make_node(World& world) {
  const NodeId node = world.self;
  std::unique_ptr<Node> host = commands_->boot(world);
  NodeState& state = nodes_state_.at(node);
  state.started = now();
  state.has_ended = false;
  state.on_orderly_end = {};
  state.is_start_due = false;
  state.crash.clear();
  state.log_begins = log_of(node).size();
  begin_counting(node);
  state.server.reset();
  launch_if_due(node);
  return host;
}

// A container may have to wait for others. Its host is up meanwhile, and after its work.
void ServerCluster::launch_if_due(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  if (state.server || !script_->lifecycles().may_start(node)) return;
  script_->lifecycles().note_start(node);
  const harness::Container* const container = present_file().container_of(node);
  harness::ChildOptions command =
      container != nullptr ? present_file().program_on(server_->addresses, node, container->command)
                           : server_->command(node, std::string(harness::kSetUp) + harness::kStart,
                                              script_->variables_of(node));
  command.output = server_->log_of(node);
  hosts::Launch told;
  told.on_end = [this, node] { server_ended(node); };
  told.keeps_input_open = container != nullptr && container->keeps_input_open;
  told.on_out_of_memory = std::bind_front(&ServerCluster::note_out_of_memory, this, node);
  told.on_crash = [&state](const frames::Stack& stack) { state.crash = {stack}; };
  told.on_crash_of_child = [this, node](int status, const frames::Stacks& stacks) {
    run_->note_crash_of_child(node, harness::ProcessEnd::of_status(status), log_of(node),
                              programs::stacks_of_end(stacks, log_of_start(node)));
    if (run_->failure()) simulation().abort_run(run_->failure()->property);
  };
  state.server = commands_->launch(node, command, harness::Commands::Lines::kLogged, told);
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
// operator, and marks exist only in our own code. Nothing counts the calls that meet a narrow link
// or another program.
bool ServerCluster::can(FaultKind kind) const {
  using enum FaultKind;
  if (kind == kLeaderHunt && !has_script_clients()) return system().has_raft_settings;
  if (kind == kPreempt || kind == kCrashAtCall) return true;
  if (kind == kReplace) return scenario().subject().has_images;
  if (kind == kUpgrade) return !server_->second_layouts.empty();
  if (family_of(kind) == scenarios::FaultFamily::kClient && has_test_commands()) return false;
  if (kind == kClientPause) return has_script_clients();
  if (const std::optional<bool> by_script = file().can_make(kind)) return *by_script;
  return SimCluster::can(kind) && kind != kStaleRead && kind != kDuplicate && kind != kWipe &&
         kind != kDiskCallError && kind != kNarrowLink && kind != kOtherProgram &&
         family_of(kind) != scenarios::FaultFamily::kMoment;
}

void ServerCluster::start(NodeId node) {
  if (!run_->may_start(node)) return;
  NodeState& state = nodes_state_.at(node);
  state.is_start_due = file().container_of(node) != nullptr && is_stopping(node);
  if (state.is_start_due) return;
  kill(node);
  if (std::exchange(state.is_replacement_due, false)) replace_container(node);
  run_->note_restart(node);
  SimCluster::start(node);
}

void ServerCluster::wipe(NodeId node) { empty_disk(node); }

void ServerCluster::wind_down(NodeId node, UniqueFunction<void()> done) {
  if (has_halted(node) || script_->lifecycles().rests(node)) return done();
  if (file().container_of(node) != nullptr) return stop_container(node, std::move(done));
  NodeState& state = nodes_state_.at(node);
  state.on_orderly_end = std::move(done);
  state.server->signal(SIGTERM);
}

std::string_view ServerCluster::log_of(NodeId node) const {
  const auto log = commands_->logs().find(server_->log_of(node));
  return log == commands_->logs().end() ? std::string_view() : log->second;
}

// A log that has grown too long has lost its beginning.
std::string_view ServerCluster::log_of_start(NodeId node) const {
  const std::string_view log = log_of(node);
  const std::size_t begins = nodes_state_.at(node).log_begins;
  return log.substr(begins <= log.size() ? begins : 0);
}

void ServerCluster::server_ended(NodeId node) {
  NodeState& state = nodes_state_.at(node);
  const harness::ProcessEnd end = *state.server->ended();
  simulation().tell(kServerEnded, simulation().trace().name(file().name_of(node)),
                    simulation().trace().name(end.text()));
  const bool was_asked = static_cast<bool>(state.on_orderly_end);
  run_->note_exit(node, end, was_asked, log_of(node),
                  programs::stacks_of_end(state.crash, log_of_start(node)));
  if (run_->failure()) simulation().abort_run(run_->failure()->property);
  if (was_asked) return std::exchange(state.on_orderly_end, {})();
  // A container ends with its first process.
  if (file().container_of(node) != nullptr) state.server->signal(SIGKILL);
  state.has_ended = !script_->lifecycles().rests(node);
}

std::unique_ptr<hosts::Process> ServerCluster::execute(NodeId node, const std::string& line,
                                                       TakeOutput take_output) {
  const harness::ChildOptions command =
      file().container_of(node) != nullptr
          ? present_file().program_on(server_->addresses, node,
                                      {harness::ServerFile::kShell, "-c", line})
          : server_->command(node, "\nset +e; cd $DATA; eval " + harness::quote_for_shell(line),
                             script_->variables_of(node));
  hosts::Launch launch = launch_of(node, command);
  launch.name = "exec";
  launch.role = supervisor::Role::kClient;
  launch.on_log = std::move(take_output);
  return commands_->host(node).launch(std::move(launch));
}

void ServerCluster::pause_client(std::uint32_t client, bool begins) {
  script_clients_.pause(client, begins, recorder().stages());
}

}  // namespace plumbline::servers
