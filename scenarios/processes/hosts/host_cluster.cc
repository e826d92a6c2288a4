#include "scenarios/processes/hosts/host_cluster.h"

#include <algorithm>
#include <csignal>

#include "scenarios/processes/hosts/abilities.h"
#include "scenarios/processes/hosts/data_files.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/script/script_run.h"

namespace plumbline::harness {
namespace {

constexpr Duration kResetsLast = milliseconds(300);
constexpr Duration kClockReadWithin = seconds(3);
constexpr Duration kLookAtEndsEvery = milliseconds(20);
constexpr Duration kHaltsWithin = seconds(2);

}  // namespace

Result<std::unique_ptr<ProcessCluster>> HostCluster::open(real::EventLoop& loop,
                                                          const scenarios::Scenario& scenario,
                                                          ProcessClusterOptions options) {
  const Status left = leave_machine(scenario.cluster.nodes.low + scenario.cluster.spares.low);
  if (!left) return left.error();
  return prepare(
      std::unique_ptr<ProcessCluster>(new HostCluster(loop, scenario, std::move(options))));
}

HostCluster::~HostCluster() {
  end_processes();
  hosts_.clear();
  remove_host_folders();
}

Status HostCluster::place(StoreProcess::Options& process) {
  const NodeId node = process.node;
  auto disk = LoopDisk::open(options().directory, host_folder(node));
  if (!disk) return disk.error();
  auto clock = HostClock::open(host_folder(node) + "-clock");
  if (!clock) return clock.error();
  auto namespaces = Namespaces::open_host();
  if (!namespaces) return namespaces.error();
  const Host& host = hosts_[node] = {std::move(*disk), std::move(*clock), std::move(*namespaces)};
  process.host = host_address(node);
  process.namespaces = host.namespaces->descriptor();
  if (has_clock_faults()) process.environment = host.clock->environment();
  process.environment.push_back("TMPDIR=" + host_tmpdir(node));
  process.environment.push_back("HOSTNAME=" + scenarios::name_of(node));
  Status done = furnish_host(*host.namespaces, node);
  if (done) done = mount_state(node);
  if (done) done = run_script(cable_script(node, host.namespaces->holder()));
  if (done) done = run_script(interface_script(node), process.namespaces);
  const bool has_delays = std::ranges::any_of(scenario().faults, is_delay, &Fault::kind);
  return done && has_delays && DelayLine::is_possible() ? delays_.connect(node, *host.namespaces)
                                                        : done;
}

// The script, its server and its results may lie in /tmp. Their folders stay shared there, so that
// a script does the same wherever it is.
Status HostCluster::mount_state(NodeId node) {
  std::error_code unknown;
  return mount_own_state(*hosts_.at(node).namespaces, node, options().declared.host_folders,
                         {std::filesystem::current_path(unknown), options().script_folder});
}

std::string HostCluster::data_of(NodeId node) const { return host_data(node); }

void HostCluster::place_command(NodeId host, ChildOptions& command) {
  command.environment = process(host).environment();
  command.namespaces = hosts_.at(host).namespaces->descriptor();
  command.is_on_host = true;
}

std::string HostCluster::describe_hosts() const {
  std::string text;
  for (const auto& [node, host] : hosts_) {
    text += "  " + scenarios::name_of(node) + " at " + host_address(node) + ", with data in " +
            data_of(node) + ": nsenter --all --target " +
            std::to_string(host.namespaces->holder()) + "\n";
  }
  return text;
}

Status HostCluster::start_nodes(Duration limit) {
  for (auto& [node, host] : hosts_) {
    if (options().is_foreign) host.stray_writes.watch(host.namespaces->holder());
  }
  Status started = run_sibling(limit);
  if (started) started = ProcessCluster::start_nodes(limit);
  for (const NodeId node : nodes()) copy_logs(node);
  if (!started) return started;
  if (has_clock_faults()) find_clock_readers();
  watch_calm();
  pass_on_orderly_ends();
  return {};
}

// Without `exec`, only the shell of a script has got the signal.
void HostCluster::pass_on_orderly_ends() {
  for (const auto& [node, host] : hosts_) {
    if (process(node).take_orderly_end()) host.namespaces->signal_all(SIGTERM);
  }
  at(now() + kLookAtEndsEvery, [this] { pass_on_orderly_ends(); });
}

Status HostCluster::finish() {
  for (const NodeId node : nodes()) {
    look_for_data(node);
    count_packets(node);
    copy_logs(node);
  }
  for (const NodeId node : options().keeps_data ? nodes() : std::vector<NodeId>()) {
    clear_host(node);
    check(run_script("[ ! -d " + data_of(node) + " ] || cp -a -- " + data_of(node) + " " +
                     quote_for_shell(ProcessCluster::data_of(node))));
  }
  return failure_;
}

void HostCluster::check(const Status& done) {
  if (failure_) failure_ = done;
}

void HostCluster::run_for(Duration time) {
  loop().run_until([] { return false; }, time);
}

bool HostCluster::can(FaultKind kind) const {
  if (family_of(kind) == scenarios::FaultFamily::kClock) return are_clocks_read_;
  if (is_delay(kind)) return DelayLine::is_possible();
  return needs_hosts(kind) || ProcessCluster::can(kind);
}

// ---- processes ----

bool HostCluster::is_lost(NodeId node) const {
  if (script_run() != nullptr) return script_run()->lost_nodes().contains(node);
  return is_damaged(node) && has_halted(node);
}

// A mount needs space, so a full disk becomes full again only afterwards.
void HostCluster::clear_host(NodeId node) {
  Host& host = hosts_.at(node);
  const bool had_power = host.disk->has_power();
  kill(node);
  aside([&] {
    host.namespaces->kill_all();
    if (had_power) return Status();
    Status done = unmount_own_state(*host.namespaces, options().declared.host_folders);
    if (done) done = host.disk->set_full(false);
    if (done) done = host.disk->power_on();
    if (done) done = mount_state(node);
    return done && host.full_until == TrueTime::never() ? host.disk->set_full(true) : done;
  });
  if (!had_power && script() != nullptr) host.stray_writes.watch(host.namespaces->holder());
  copy_logs(node);
}

void HostCluster::start(NodeId node) {
  Host& host = hosts_.at(node);
  if (is_up(node) || (script_run() != nullptr && !script_run()->may_start(node))) return;
  clear_host(node);
  look_for_data(node);
  host.ready_at = std::filesystem::file_time_type::max();
  host.is_dead = false;
  calm_since_.reset();
  last_start_ = now();
  ProcessCluster::start(node);
}

void HostCluster::kill(NodeId node) {
  note_stray_writes(node, hosts_.at(node).stray_writes.take_written());
  ProcessCluster::kill(node);
  hosts_.at(node).namespaces->signal_all(SIGKILL);
  const bool was_dead = std::exchange(hosts_.at(node).is_dead, true);
  if (!was_dead && std::ranges::all_of(hosts_, [](const auto& one) { return one.second.is_dead; }))
    script_clients().all_dead_since = now();
}

// The slow steps wait for the next start, so that several hosts can lose power at one instant.
void HostCluster::power_loss(NodeId node) {
  if (script() != nullptr) note_stray_writes(node, hosts_.at(node).stray_writes.find_mapped());
  kill(node);
  look_for_data(node);
  copy_logs(node);
  check(hosts_.at(node).disk->lose_power());
}

void HostCluster::pause(NodeId node) { hosts_.at(node).namespaces->signal_all(SIGSTOP); }
void HostCluster::resume(NodeId node) { hosts_.at(node).namespaces->signal_all(SIGCONT); }

// ---- network ----

// A partition changes many links, which then take one command for each host.
void HostCluster::set_link(NodeId from, NodeId to, const scenarios::LinkFault& fault) {
  hosts_.at(from).outgoing[to] = hosts_.at(to).incoming[from] = fault;
  delays_.set_delay_max(from, to, fault.delay_extra_max);
  at(now(), [this] { apply_links(); });
}

void HostCluster::reset_connections(NodeId node) {
  const TrueTime end = hosts_.at(node).resets_until = now() + kResetsLast;
  apply_links();
  at(end, [this] { apply_links(); });
}

void HostCluster::apply_links() {
  const TrueTime began = now();
  for (auto& entry : hosts_) {
    Host& host = entry.second;
    const auto apply = [&](std::string& in_force, const std::string& script) {
      if (std::exchange(in_force, script) != script)
        aside([&] { return run_script(script, host.namespaces->descriptor()); });
    };
    const std::string filter = filter_script(host.incoming, began < host.resets_until);
    if (filter != host.filter) {
      count_packets(entry.first);
      host.filter_since = began;
    }
    apply(host.filter, filter);
    apply(host.delays, delay_script(host.outgoing));
  }
}

// ---- clocks ----

bool HostCluster::has_clock_faults() const {
  return std::ranges::any_of(scenario().faults, [](const Fault& fault) {
    return family_of(fault.kind) == scenarios::FaultFamily::kClock;
  });
}

// Reads before the nodes were ready may be those of a script that has started the server. Later
// ones may be those of a helper beside it.
void HostCluster::find_clock_readers() {
  for (const auto& [node, host] : hosts_) host.clock->forget_reads();
  for (const TrueTime end = now() + kClockReadWithin; !are_clocks_read_ && now() < end;) {
    run_for(milliseconds(20));
    for (const auto& [node, host] : hosts_) {
      for (const pid_t server : host.namespaces->find_servers())
        are_clocks_read_ = are_clocks_read_ || host.clock->was_read_by(server);
    }
  }
}

void HostCluster::set_clock_drift(NodeId node, std::int64_t ppm) {
  hosts_.at(node).clock->set_drift(ppm);
}

void HostCluster::step_wall_clock(NodeId node, Duration by) { hosts_.at(node).clock->step(by); }

void HostCluster::freeze_wall_clock(NodeId node, bool frozen) {
  hosts_.at(node).clock->freeze(frozen);
}

// ---- disks ----

// The run of a script judges the ends of its servers itself, and starts them again.
void HostCluster::allow_halts(NodeId node) {
  const Host& host = hosts_.at(node);
  if (script() != nullptr) return;
  process(node).allow_halt(host.has_rot || host.has_mistake || now() < host.full_until);
}

void HostCluster::set_disk_fault(NodeId node, const scenarios::DiskFault& fault) {
  Host& host = hosts_.at(node);
  host.full_until = fault.full ? TrueTime::never() : now() + kHaltsWithin;
  allow_halts(node);
  if (script_run() != nullptr) script_run()->note_disk_fault(node, fault);
  aside([&] { return host.disk->set_full(fault.full); });
  if (fault.full || script() != nullptr) return;
  // The node may be ending right now, so that the nemesis does not start it again.
  at(host.full_until, [this, node] {
    allow_halts(node);
    if (has_halted(node)) start(node);
  });
}

bool HostCluster::rot(NodeId node, scenarios::Structure /*where*/, const Key& which) {
  if (!hosts_.at(node).disk->has_power()) clear_host(node);
  const std::uint64_t draw = random().bits(which);
  if (!damage(node, [&](const DataFiles& files) { return files.flip_and_locate(draw); }))
    return false;
  if (script_run() != nullptr) script_run()->note_damage(node);
  return true;
}

bool HostCluster::truncate_file(NodeId node, std::int64_t bytes, const Key& which) {
  clear_host(node);
  const std::uint64_t draw = random().bits(which);
  return damage(node, [&](const DataFiles& files) {
    return files.truncate(draw, static_cast<std::uint64_t>(bytes));
  });
}

DataFiles HostCluster::exposed_files(NodeId node) const {
  if (script() == nullptr) return DataFiles(data_of(node));
  return {data_of(node), script()->file().files_to_damage()};
}

bool HostCluster::damage(NodeId node,
                         const std::function<std::optional<std::string>(const DataFiles&)>& harm) {
  look_at_damage(node);
  const DataFiles files = exposed_files(node);
  std::optional<std::string> place;
  aside([&] {
    place = harm(files);
    return Status();
  });
  if (!place) return false;
  note_place(*place);
  Host& host = hosts_.at(node);
  host.has_rot = true;
  host.unread.emplace(files.damaged(), fault_periods().size() - 1);
  allow_halts(node);
  return true;
}

void HostCluster::wipe(NodeId node) {
  clear_host(node);
  ProcessCluster::wipe(node);
  hosts_.at(node).has_rot = false;
  aside([&] { return run_script("sync -f " + host_folder(node)); });
}

}  // namespace plumbline::harness
