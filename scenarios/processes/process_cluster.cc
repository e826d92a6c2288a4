#include "scenarios/processes/process_cluster.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/world/address.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/processes/leader_file.h"
#include "scenarios/processes/node_process.h"
#include "scenarios/processes/text_log.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/own_workload.h"
#include "scenarios/subjects/script/script_phases.h"
#include "scenarios/subjects/script/script_run.h"
#include "scenarios/workload/stalling_streams.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::harness {

using scenarios::ClientSlot;
using scenarios::Scenario;

namespace {

constexpr Duration kReadyPoll = milliseconds(5);
constexpr Duration kFollowScriptEvery = milliseconds(20);
constexpr NodeId kObserver{999};

// So that a node of a cluster that was not ended well is refused by the next one's.
std::uint64_t new_cluster_number(const std::string& directory) {
  const std::uint64_t number = hash_name(std::filesystem::absolute(directory).c_str());
  return number >> 1;
}

}  // namespace

ProcessCluster::ProcessCluster(real::EventLoop& loop, const Scenario& scenario,
                               ProcessClusterOptions options)
    : loop_(loop),
      scenario_(scenario),
      options_(std::move(options)),
      random_(options_.seed),
      timetable_(loop),
      recorder_([this] { return timetable_.now(); }),
      records_(options_.on_hosts ? folder_of_hosts() : "") {
  script_clients_.commands = real_commands(
      &loop, [this](NodeId host, ChildOptions& command) { place_command(host, command); },
      [this](const std::string& log) { return records_.variables_for(log, timetable_.now()); });
}

ProcessCluster::~ProcessCluster() { end_processes(); }

void ProcessCluster::end_processes() {
  script_run_.reset();
  observer_.reset();
  client_nodes_.clear();
  // All at once, so that none sees the others go one by one.
  for (const auto& [node, process] : processes_) process->kill();
  processes_.clear();
}

Result<std::unique_ptr<ProcessCluster>> ProcessCluster::open(real::EventLoop& loop,
                                                             const Scenario& scenario,
                                                             ProcessClusterOptions options) {
  return prepare(
      std::unique_ptr<ProcessCluster>(new ProcessCluster(loop, scenario, std::move(options))));
}

Result<std::unique_ptr<ProcessCluster>> ProcessCluster::prepare(
    std::unique_ptr<ProcessCluster> cluster) {
  if (const Status added = cluster->add_nodes(); !added) return added.error();
  if (const Status opened = cluster->open_links(); !opened) return opened.error();
  if (const Status told = cluster->set_arguments(); !told) return told.error();
  cluster->slots_ = scenarios::client_slots(cluster->scenario_);
  return cluster;
}

Status ProcessCluster::add_nodes() {
  std::error_code failed;
  std::filesystem::create_directories(options_.directory, failed);
  if (failed)
    return Error{Errc::kIo, "cannot create " + options_.directory + ": " + failed.message()};
  for (const Address& target : options_.targets) {
    servers_.push_back({NodeId(static_cast<std::uint32_t>(servers_.size() + 1)), target});
  }
  if (!servers_.empty()) return {};
  std::string program = options_.program.empty() ? this_program() : options_.program;
  if (is_launched()) program = "/bin/sh";
  if (!options_.former_program.empty() && ::access(program.c_str(), X_OK) != 0)
    return Error{Errc::kInvalid, "cannot upgrade to " + program + ", which is no program"};
  // The members of Raft groups and of a user's system do not change here.
  const bool is_fixed = options_.system->has_raft_settings || options_.system->members.list;
  const std::int64_t spares = is_fixed ? 0 : scenario_.cluster.spares.low;
  for (std::int64_t i = 1; i <= scenario_.cluster.nodes.low + spares; ++i) {
    const NodeId node(static_cast<std::uint32_t>(i));
    const std::string name = scenarios::name_of(node);
    if (std::filesystem::exists(directory_of(name))) {
      return Error{Errc::kInvalid,
                   directory_of(name) + " already exists; each run needs a new directory"};
    }
    StoreProcess::Options process{.node = node,
                                  .program = program,
                                  .log = directory_of(name + ".log"),
                                  .may_die_of_sigterm = is_foreign()};
    if (!options_.former_program.empty() && i <= scenario_.cluster.nodes.low)
      process.program = options_.former_program;
    if (const Status placed = place(process); !placed) return placed;
    processes_[node] = std::make_unique<StoreProcess>(std::move(process));
    nodes_.push_back(node);
    servers_.push_back({node, processes_[node]->clients_address()});
  }
  return {};
}

Status ProcessCluster::open_links() {
  for (const NodeId from : nodes_) {
    for (const NodeId to : nodes_) {
      if (from == to && !is_launched()) continue;  // a server may dial its own URL
      const std::uint64_t seed = combine(combine(options_.seed, from.value), to.value);
      auto proxy = LinkProxy::open(loop_, process(to).peers_address(), seed);
      if (!proxy) return proxy.error();
      links_[{from, to}] = std::move(*proxy);
    }
  }
  return is_launched() ? open_gates() : Status();
}

Status ProcessCluster::open_gates() {
  for (const NodeId to : nodes_) {
    auto gate = PeerGate::open(loop_, [this, to] {
      std::vector<std::pair<pid_t, LinkProxy*>> links;
      for (const NodeId from : nodes_) {
        if (process(from).has_ended() || process(to).has_ended()) continue;
        links.emplace_back(process(from).process(), links_.at({from, to}).get());
      }
      return links;
    });
    if (!gate) return gate.error();
    gates_[to] = std::move(*gate);
  }
  return {};
}

// The shell becomes the server, which so receives the signals.
Status ProcessCluster::launch_commands() {
  const auto url = [](const Address& address) { return "http://" + text_of(address); };
  const auto advertised = [&](NodeId node) {
    return url(gates_.empty() ? process(node).peers_address() : gates_.at(node)->address());
  };
  std::string all;
  for (const NodeId node : nodes_) {
    all += (all.empty() ? "" : ",") + scenarios::name_of(node) + "=" + advertised(node);
  }
  for (const NodeId node : nodes_) {
    const std::string name = scenarios::name_of(node);
    const Result<std::string> command =
        fill_in(options_.launch, {{"name", name},
                                  {"data", data_of(node)},
                                  {"client_url", url(process(node).clients_address())},
                                  {"listen_peer_url", url(process(node).peers_address())},
                                  {"advertise_peer_url", advertised(node)},
                                  {"initial_cluster", all}});
    if (!command) return command.error();
    std::string line = "exec " + *command;
    std::replace(line.begin(), line.end(), '\n', ' ');  // the shell would ignore further lines
    process(node).set_arguments({"-c", line});
  }
  return {};
}

// Each node is told the proxies as the addresses of the others.
Status ProcessCluster::set_arguments() {
  if (is_launched()) return launch_commands();
  const auto& program = options_.system->program;
  const std::string file = directory_of("scenario.json");
  if (!program && !inputs::write_file(file, scenarios::to_json(scenario_)))
    return Error{Errc::kIo, "cannot write " + file};
  for (const NodeId node : nodes_) {
    scenarios::ProcessContext context{
        .scenario = scenario_,
        .servers = servers_,
        .node = node,
        .data = data_of(node),
        .peers = process(node).peers_address(),
        .book = {},
        .cluster = new_cluster_number(options_.directory),
        .plant = options_.plant,
        .trace = options_.trace,
    };
    for (const NodeId peer : nodes_) {
      if (peer == node) continue;
      context.book[peer] =
          links_.empty() ? process(peer).peers_address() : links_.at({node, peer})->address();
    }
    process(node).set_arguments(program ? program->arguments(context)
                                        : node_arguments(context, file));
  }
  return {};
}

Status ProcessCluster::start_nodes(Duration limit) {
  std::vector<NodeId> first = nodes_;
  std::erase_if(first, [this](NodeId node) { return node.value > scenario_.cluster.nodes.low; });
  if (const Status observed = is_foreign() ? observe() : Status(); !observed) return observed;
  if (script_ != nullptr) begin_script_run(limit);
  for (const NodeId node : first) {
    if (const Status started = start_process(node); !started) return started;
  }
  for (const TrueTime until = now() + limit;;) {
    if (options_.interrupted && options_.interrupted())
      return Error{Errc::kIo, "interrupted while the nodes were starting"};
    if (const auto mistake = mistake_at_start()) return Error{Errc::kInvalid, *mistake};
    if (all_are_ready(first)) return is_foreign() ? Status() : observe();
    if (now() >= until && script_ == nullptr) {
      const std::string ready = is_foreign() ? "were ready" : "printed \"ready: \"";
      return Error{Errc::kIo, "not all processes " + ready + " within " +
                                  std::to_string(limit.ns / 1'000'000'000) +
                                  " s; their logs are in " + options_.directory};
    }
    loop_.run_until([] { return false; }, kReadyPoll);
  }
}

Status ProcessCluster::start_process(NodeId node) {
  if (is_up(node)) return {};
  std::vector<std::string> variables = records_.variables_for(process(node).log(), now());
  if (script_ != nullptr) variables = inputs::overridden(variables, script_->variables_of(node));
  process(node).set_variables(std::move(variables));
  return process(node).start();
}

// The store of `sibling-disk` has had a run of its own before.
void ProcessCluster::begin_script_run(Duration start_within) {
  const bool is_first = !script_run_;
  script_run_ = std::make_unique<ScriptRun>(ScriptWorld{
      *this, scenario_, recorder_, *script_, script_clients_, servers_, slots_, periods_,
      options_.directory, start_within, [this] { start_clients(); },
      [this] { let_clients_finish(); }, [this](NodeId node) { return is_damaged(node); },
      [this](std::size_t period) { return has_evidence(period); }});
  for (const NodeId node : nodes_) process(node).allow_halt(true);
  if (is_first) follow_script();
}

void ProcessCluster::follow_script() {
  for (const NodeId node : nodes_) report_exit(node);
  look_at_hosts();
  script_run_->step();
  at(now() + kFollowScriptEvery, [this] { follow_script(); });
}

void ProcessCluster::report_exit(NodeId node) {
  if (const auto exit = process(node).take_exit())
    script_run_->note_exit(node, exit->end, exit->was_asked, exit->output,
                           programs::stacks_of_end({}, exit->output));
}

std::optional<std::string> ProcessCluster::mistake_at_start() {
  if (script_run_) return script_run_->mistake();
  const std::optional<Death> death = unexpected_death();
  if (!death) return std::nullopt;
  if (!is_foreign()) return death->sentence;
  const std::string& log = process(death->node).log();
  const std::string how = death->sentence.substr(0, death->sentence.find(": "));
  const char* const advice =
      how.ends_with("exit code 0")
          ? "; a server must stay in the foreground, and not go to the background"
          : "";
  return death->sentence + advice + "; its log is " + log + last_output(log);
}

// What a foreign server prints is not known, so it is asked.
bool ProcessCluster::all_are_ready(const std::vector<NodeId>& nodes) {
  if (is_foreign()) return has_recovered();
  return std::all_of(nodes.begin(), nodes.end(),
                     [this](NodeId node) { return process(node).is_ready(); });
}

Status ProcessCluster::observe() {
  const auto& program = options_.system->program;
  if (!program || !program->make_observer || (!options_.targets.empty() && !is_foreign()))
    return {};
  real::AsioWorldOptions options;
  options.self = kObserver;
  auto world = real::AsioWorld::open(loop_, std::move(options), silent_);
  if (!world) return world.error();
  observer_ = std::move(*world);
  observer_->start([&](World& ports) { return program->make_observer(ports, servers_); });
  group_ = dynamic_cast<scenarios::GroupObserver*>(observer_->node());
  if (group_ != nullptr) group_->attach(*this, scenario_);
  script_ = dynamic_cast<ScriptObserver*>(group_);
  if (script_ == nullptr) return {};
  recorder_.reference() = &script_clients_;
  script_->use(script_clients_.commands);
  if (const auto& workload = scenario_.workloads.front(); workload.kind == kOwnWorkload)
    script_clients_.own_calls = script_->generate(workload, options_.seed);
  // Servers that run already may have the keys of an earlier run.
  const auto stamp =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  for (ClientSlot& slot : slots_) {
    if (!options_.targets.empty()) slot.key_prefix = "w" + std::to_string(stamp) + "k";
  }
  return {};
}

void ProcessCluster::run_until(const std::function<bool()>& done, Duration limit) {
  for (const TrueTime end = now() + limit; !done() && now() < end;) {
    loop_.run_until([&] { return timetable_.is_due() || done(); }, end - now());
    timetable_.do_due();
  }
}

void ProcessCluster::keep_clients_running() {
  keeps_clients_running_ = true;
  timetable_.leave_calls_to_owner();
}

// The timetable waits meanwhile, so no other fault meets this one half done.
Status ProcessCluster::while_clients_run(const std::function<Status()>& work) {
  if (!keeps_clients_running_) return work();
  bool is_done = false;
  std::future<Status> result = std::async(std::launch::async, [&] {
    Status status = work();
    loop_.post([&] { is_done = true; });
    return status;
  });
  while (!is_done) loop_.run_until([&] { return is_done; }, seconds(1));
  return result.get();
}

std::optional<NodeId> ProcessCluster::leader_from(NodeId node) const {
  return script_ != nullptr ? script_->leaders().current(node) : leader();
}

bool ProcessCluster::is_ready_for(const Fault& fault) {
  if (!Cluster::is_ready_for(fault)) return false;
  if (script_run_) return script_run_->may_begin(fault);
  return calm_since(periods_) <= now() && !is_curing() && has_recovered();
}

bool ProcessCluster::is_curing() const { return script_run_ && script_run_->is_curing(); }

std::optional<std::string> ProcessCluster::doubt() const {
  return script_run_ ? script_run_->doubt() : std::nullopt;
}

std::vector<scenarios::FaultPeriod> ProcessCluster::evident_periods() const {
  return script_run_ ? script_run_->evident_periods() : periods_;
}

std::set<NodeId> ProcessCluster::lost_nodes() const {
  std::set<NodeId> lost(nodes_.begin(), nodes_.end());
  std::erase_if(lost, [this](NodeId node) { return !is_lost(node); });
  return lost;
}

bool ProcessCluster::has_met(const Fault& fault) const {
  return !script_run_ || script_run_->has_met(fault);
}

bool ProcessCluster::has_failed_over(const Fault& fault) const {
  return script_ != nullptr ? script_->has_failed_over(fault) : Cluster::has_failed_over(fault);
}

const scenarios::Observer* ProcessCluster::observer() const {
  return observer_ ? static_cast<const scenarios::Observer*>(observer_->node()) : nullptr;
}

std::optional<NodeId> ProcessCluster::leader() const {
  if (observer() != nullptr) return observer()->leader();
  std::optional<NodeId> leader;
  std::optional<std::uint64_t> latest;
  for (const NodeId node : nodes_) {
    const auto term = read_leader_term(data_of(node));
    if (term <= latest || !is_up(node)) continue;
    leader = node;
    latest = term;
  }
  return leader;
}

bool ProcessCluster::has_recovered() {
  if (observer() != nullptr) return observer()->has_recovered();
  return std::all_of(nodes_.begin(), nodes_.end(), [this](NodeId node) { return is_up(node); });
}

std::string ProcessCluster::describe_nodes() {
  if (observer() != nullptr) return observer()->describe();
  std::string text;
  for (const NodeId node : nodes_) {
    text += scenarios::name_of(node) + (is_up(node) ? " is up\n" : " is down\n");
  }
  return text;
}

std::string ProcessCluster::role_of(NodeId node) const {
  if (!is_up(node)) return "down";
  for (const scenarios::FaultPeriod& period : periods_) {
    if (period.fault.kind == FaultKind::kPause && period.ended == TrueTime::never() &&
        std::ranges::count(period.fault.nodes, node.value) > 0)
      return "paused";
  }
  if (script_ == nullptr) return leader() == node ? "leader" : "up";
  return script_->role_of(node);
}

void ProcessCluster::start_clients() {
  for (ClientSlot& slot : slots_) start_client(slot);
}

void ProcessCluster::start_client(ClientSlot& slot) {
  const scenarios::Workload* const workload = options_.system->find_workload(slot.spec.kind);
  PLUMB_ASSERT(workload != nullptr, "a drawn scenario has known workloads: " + slot.spec.kind);
  ClientNode& node = client_nodes_[slot.id];
  node.incarnation = node.incarnation.next();
  real::AsioWorldOptions options;
  options.self = NodeId(kFirstClient + slot.id - 1);
  options.incarnation = node.incarnation;
  options.directory = directory_of("c" + std::to_string(slot.id));
  options.seed = options_.seed;
  options.stacks = &stacks_;
  if (!node.log) node.log = std::make_unique<TextLog>(options.directory + ".log");
  auto world = real::AsioWorld::open(loop_, std::move(options), *node.log);
  PLUMB_ASSERT(world.ok(), world.error().message());
  node.world = std::move(*world);
  node.world->start([&](World& ports) {
    return make_client_with_stalls(
        *workload, {ports, slot, recorder_, random_, scenario_, servers_, faults_over_});
  });
}

// Counts of operations are bounds on real machines, whose speed nobody knows; time is the other.
void ProcessCluster::let_clients_finish() {
  faults_over_ = true;
  for (ClientSlot& slot : slots_) {
    slot.spec.operations = static_cast<std::int64_t>(slot.next_operation);
  }
}

void ProcessCluster::stop_clients() {
  if (script_ != nullptr) client_nodes_.clear();
  recorder_.run_ended();
  script_clients_.leave_out_starts(recorder_.history());
}

bool ProcessCluster::all_clients_done() const {
  return std::all_of(slots_.begin(), slots_.end(),
                     [](const ClientSlot& slot) { return slot.done; });
}

StoreProcess& ProcessCluster::process(NodeId node) { return *processes_.at(node); }

std::optional<ProcessCluster::Death> ProcessCluster::unexpected_death() {
  for (const auto& [node, process] : processes_) {
    const auto failure = script_run_ ? script_run_->failure() : std::nullopt;
    if (failure && failure->node == scenarios::name_of(node))
      return Death{failure->sentence, true, node};
    if (const auto& died = process->died_by_itself()) {
      return Death{*died, process->died_by_signal(), node};
    }
  }
  return std::nullopt;
}

// ---- what nemeses do ----

bool ProcessCluster::can(FaultKind kind) const {
  if (script_ != nullptr && script_->file().can_make(kind)) return script_->can(kind);
  if (kind == FaultKind::kLeaderHunt && options_.system->program)
    return observer() != nullptr && group_ == nullptr;
  if (family_of(kind) == scenarios::FaultFamily::kMembership)
    return group_ != nullptr && group_->can(kind);
  return may_make(*options_.system, kind);
}

bool may_make(const scenarios::System& system, FaultKind kind) {
  const bool is_observed = system.program && system.program->make_observer;
  if (kind == FaultKind::kLeaderHunt)
    return system.program ? is_observed : static_cast<bool>(system.leader_term);
  if (family_of(kind) == scenarios::FaultFamily::kMembership)
    return is_observed && !system.has_raft_settings;
  return shape_of(kind).has(scenarios::FaultShape::kOnProcesses);
}

bool ProcessCluster::is_up(NodeId node) const { return processes_.at(node)->is_up(); }

void ProcessCluster::wipe(NodeId node) {
  process(node).await_end();
  std::error_code failed;
  std::filesystem::remove_all(data_of(node), failed);
  PLUMB_ASSERT(!failed, failed.message());
  if (group_ != nullptr) group_->note_wiped(node);
}

void ProcessCluster::start(NodeId node) {
  if (group_ != nullptr && !group_->is_in_service(node)) return;
  if (script_ != nullptr && !is_up(node)) {
    report_exit(node);
    script_run_->note_restart(node);
  }
  const Status started = start_process(node);
  PLUMB_ASSERT(started.ok(), started.error().message());
}

void ProcessCluster::kill(NodeId node) { process(node).kill(); }
void ProcessCluster::terminate(NodeId node) { process(node).terminate(); }
void ProcessCluster::pause(NodeId node) { process(node).signal(SIGSTOP); }
void ProcessCluster::resume(NodeId node) { process(node).signal(SIGCONT); }

void ProcessCluster::set_link(NodeId from, NodeId to, const scenarios::LinkFault& fault) {
  links_.at({from, to})
      ->set({.blocked = fault.blocked || fault.clogged, .delay_max = fault.delay_extra_max});
  if (is_launched()) links_.at({to, from})->hold_returns(fault.blocked || fault.clogged);
}

void ProcessCluster::reset_connections(NodeId node) {
  for (const auto& [link, proxy] : links_) {
    if (link.first == node || link.second == node) proxy->reset_connections();
  }
}

void ProcessCluster::restart_client(std::uint32_t client) {
  if (client == 0 || client > slots_.size()) return;
  const auto node = client_nodes_.find(client);
  if (node == client_nodes_.end()) return;
  node->second.world.reset();
  recorder_.process_ended(client);
  start_client(slots_[client - 1]);
}

void ProcessCluster::pause_client(std::uint32_t client, bool begins) {
  script_clients_.pause(client, begins, recorder_.stages());
}

void ProcessCluster::set_own_fault(const Fault& fault, NodeId node, bool begins) {
  if (begins && fault.only.empty()) note_place("fault_" + name_of_own(script_->file(), fault));
  script_run_->set_own_fault(fault, node, begins);
}

bool ProcessCluster::has_own_fault_struck(const Fault& fault) const {
  return script_run_ && script_run_->has_own_fault_struck(fault);
}

void ProcessCluster::fault_started(const Fault& fault) {
  if (script_ != nullptr) script_->note_fault();
  periods_.push_back({.fault = fault, .started = now(), .ended = TrueTime::never()});
  if (fault.id >= options_.first_upgrade)
    process(NodeId(fault.nodes.front())).set_program(options_.program);
}

void ProcessCluster::fault_ended(const Fault& fault, bool struck) {
  for (scenarios::FaultPeriod& period : periods_) {
    if (period.fault.id != fault.id || period.ended != TrueTime::never()) continue;
    period.ended = now();
    period.struck = struck;
  }
}

}  // namespace plumbline::harness
