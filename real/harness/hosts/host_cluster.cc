#include "real/harness/hosts/host_cluster.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <algorithm>
#include <csignal>

#include "real/harness/hosts/abilities.h"
#include "real/harness/hosts/data_files.h"
#include "real/harness/launch_command.h"
#include "scenarios/spec/fault_kinds.h"

namespace plumbline::harness {
namespace {

// A short path that every user can enter. Other programs see only an empty folder.
constexpr const char* kHostsFolder = "/run/plumbline-hosts";
constexpr Duration kResetsLast = milliseconds(300);
constexpr Duration kClockReadWithin = seconds(3);
constexpr Duration kHaltsWithin = seconds(2);

std::string folder_of(NodeId node) { return kHostsFolder + ("/" + scenarios::name_of(node)); }

Status leave_machine() {
  if (::unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 ||
      ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return system_failure("cannot create namespaces");
  ::mkdir(kHostsFolder, 0755);
  if (::mount("hosts", kHostsFolder, "tmpfs", 0, "mode=755") != 0)
    return system_failure(std::string("cannot mount ") + kHostsFolder);
  return run_script(bridge_script());
}

}  // namespace

Result<std::unique_ptr<ProcessCluster>> HostCluster::open(real::EventLoop& loop,
                                                          const scenarios::Scenario& scenario,
                                                          ProcessClusterOptions options) {
  if (const Status left = leave_machine(); !left) return left.error();
  return prepare(
      std::unique_ptr<ProcessCluster>(new HostCluster(loop, scenario, std::move(options))));
}

HostCluster::~HostCluster() {
  end_processes();
  hosts_.clear();
  ::umount2(kHostsFolder, MNT_DETACH);
}

Status HostCluster::place(StoreProcess::Options& process) {
  const NodeId node = process.node;
  auto disk = LoopDisk::open(options().directory, folder_of(node));
  if (!disk) return disk.error();
  auto clock = HostClock::open(folder_of(node) + "-clock");
  if (!clock) return clock.error();
  auto namespaces = Namespaces::open(Namespaces::Network::kOwn);
  if (!namespaces) return namespaces.error();
  const Host& host = hosts_[node] = {std::move(*disk), std::move(*clock), std::move(*namespaces)};
  process.host = host_address(node);
  process.namespaces = host.namespaces->descriptor();
  if (has_clock_faults()) process.environment = host.clock->environment();
  const Status cabled = run_script(cable_script(node, host.namespaces->holder()));
  return cabled ? run_script(interface_script(node), process.namespaces) : cabled;
}

std::string HostCluster::data_of(NodeId node) const { return folder_of(node) + "/data"; }

Status HostCluster::start_nodes(Duration limit) {
  Status started = run_sibling(limit);
  if (started) started = ProcessCluster::start_nodes(limit);
  if (!started) return started;
  if (has_clock_faults()) find_clock_readers();
  watch_calm();
  return {};
}

Status HostCluster::finish() {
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
  return needs_hosts(kind) ||
         (may_make_on_hosts(*options().system, kind) && ProcessCluster::can(kind));
}

// ---- processes ----

void HostCluster::clear_host(NodeId node) {
  const Host& host = hosts_.at(node);
  kill(node);
  host.namespaces->kill_all();
  if (!host.disk->has_power()) check(host.disk->power_on());
}

void HostCluster::start(NodeId node) {
  if (is_up(node)) return;
  clear_host(node);
  calm_since_.reset();
  last_start_ = now();
  ProcessCluster::start(node);
}

void HostCluster::kill(NodeId node) {
  ProcessCluster::kill(node);
  hosts_.at(node).namespaces->signal_all(SIGKILL);
}

// The slow steps wait for the next start, so that several hosts can lose power at one instant.
void HostCluster::power_loss(NodeId node) {
  kill(node);
  check(hosts_.at(node).disk->lose_power());
}

void HostCluster::pause(NodeId node) { hosts_.at(node).namespaces->signal_all(SIGSTOP); }
void HostCluster::resume(NodeId node) { hosts_.at(node).namespaces->signal_all(SIGCONT); }

// ---- network ----

// A partition changes many links, which then take one command for each host.
void HostCluster::set_link(NodeId from, NodeId to, const scenarios::LinkFault& fault) {
  hosts_.at(from).outgoing[to] = hosts_.at(to).incoming[from] = fault;
  at(now(), [this] { apply_links(); });
}

void HostCluster::reset_connections(NodeId node) {
  const TrueTime end = hosts_.at(node).resets_until = now() + kResetsLast;
  apply_links();
  at(end, [this] { apply_links(); });
}

void HostCluster::apply_links() {
  for (auto& entry : hosts_) {
    Host& host = entry.second;
    const auto apply = [&](std::string& in_force, const std::string& script) {
      if (std::exchange(in_force, script) != script)
        check(run_script(script, host.namespaces->descriptor()));
    };
    apply(host.filter, filter_script(host.incoming, now() < host.resets_until));
    apply(host.delays, delay_script(host.outgoing));
  }
}

// ---- clocks ----

bool HostCluster::has_clock_faults() const {
  return std::ranges::any_of(scenario().faults, [](const Fault& fault) {
    return family_of(fault.kind) == scenarios::FaultFamily::kClock;
  });
}

// Reads before the nodes were ready may be those of a script that has started the server.
void HostCluster::find_clock_readers() {
  for (const auto& [node, host] : hosts_) host.clock->forget_reads();
  for (const TrueTime end = now() + kClockReadWithin; !are_clocks_read_ && now() < end;) {
    run_for(milliseconds(20));
    are_clocks_read_ =
        std::ranges::any_of(hosts_, [](const auto& one) { return one.second.clock->was_read(); });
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

void HostCluster::allow_halts(NodeId node) {
  const Host& host = hosts_.at(node);
  process(node).allow_halt(host.has_rot || host.has_mistake || now() < host.full_until);
}

void HostCluster::set_disk_fault(NodeId node, const scenarios::DiskFault& fault) {
  Host& host = hosts_.at(node);
  host.full_until = fault.full ? TrueTime::never() : now() + kHaltsWithin;
  allow_halts(node);
  check(host.disk->set_full(fault.full));
  if (fault.full) return;
  // The node may be ending right now, so that the nemesis does not start it again.
  at(host.full_until, [this, node] {
    allow_halts(node);
    if (has_halted(node)) start(node);
  });
}

bool HostCluster::rot(NodeId node, scenarios::Structure /*where*/, const Key& which) {
  if (!hosts_.at(node).disk->has_power()) clear_host(node);
  if (!DataFiles(data_of(node)).flip_bit(random().bits(which))) return false;
  hosts_.at(node).has_rot = true;
  allow_halts(node);
  return true;
}

void HostCluster::wipe(NodeId node) {
  clear_host(node);
  ProcessCluster::wipe(node);
  check(run_script("sync -f " + folder_of(node)));
}

}  // namespace plumbline::harness
