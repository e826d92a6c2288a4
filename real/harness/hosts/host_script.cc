// The part of HostCluster that only the server of a script needs: its own faults, its restarts, and
// the question whether it has used its disk.

#include <algorithm>
#include <csignal>
#include <fstream>

#include "real/harness/hosts/host_cluster.h"

#include "real/harness/hosts/host_folders.h"

namespace plumbline::harness {
namespace {

constexpr Duration kSuperviseEvery = milliseconds(20);
constexpr Duration kRestartAfter = seconds(1);

}  // namespace

std::string HostCluster::log_of_own(NodeId node) const {
  return options().directory + "/" + scenarios::name_of(node) + "-faults.log";
}

void HostCluster::set_own_fault(const Fault& fault, NodeId node, bool begins) {
  Host& host = hosts_.at(node);
  if (!begins) return host.own_faults.at(fault.id).end();
  const ServerFile& file = script()->file();
  const std::string name = name_of_own(file, fault);
  if (fault.only.empty()) note_place("fault_" + name);
  process(node).allow_halt(true);
  host.own_faults.insert_or_assign(
      fault.id,
      begin_own_fault(file, servers(), name, node, log_of_own(node), script_clients().commands));
}

bool HostCluster::has_own_fault_struck(const Fault& fault) const {
  return std::ranges::any_of(hosts_, [&](const auto& one) {
    const auto own = one.second.own_faults.find(fault.id);
    return own != one.second.own_faults.end() && own->second.has_struck();
  });
}

bool HostCluster::Host::has_own_fault() const {
  return !std::ranges::all_of(own_faults, [](const auto& one) { return one.second.is_over(); });
}

bool HostCluster::is_curing() const {
  return std::ranges::any_of(
      hosts_, [](const auto& one) { return one.second.has_own_fault() || one.second.restarts_at; });
}

bool HostCluster::may_halt_by_script(NodeId node) const {
  return script() != nullptr && (script()->file().restarts_on_exit() || script()->is_moving(node) ||
                                 hosts_.at(node).has_own_fault());
}

void HostCluster::supervise() {
  for (auto& [node, host] : hosts_) {
    // Without `exec`, only the shell of the script has got the signal.
    if (process(node).take_orderly_end()) host.namespaces->signal_all(SIGTERM);
    if (script() == nullptr) continue;
    copy_logs(node);
    if (host.restarts_at && *host.restarts_at <= now()) {
      host.restarts_at.reset();
      if (is_up(node)) {
        kill(node);
        start(node);
      }
    }
    if (script()->is_ready(node))
      host.ready_at = std::min(host.ready_at, std::chrono::file_clock::now());
    const bool had_own_fault = host.has_own_fault();
    for (auto& [id, fault] : host.own_faults) fault.follow(now());
    allow_halts(node);
    if (!has_halted(node) || host.has_own_fault() || host.has_rot) continue;
    const bool restarts = script()->file().restarts_on_exit() || script()->is_joining(node);
    if (had_own_fault || (restarts && now() > host.started + kRestartAfter)) start(node);
  }
  if (script() != nullptr) look_for_evidence();
  at(now() + kSuperviseEvery, [this] { supervise(); });
}

void HostCluster::copy_logs(NodeId node) {
  Host& host = hosts_.at(node);
  if (!host.disk->has_power()) return;
  const std::string root = "/proc/" + std::to_string(host.namespaces->holder()) + "/root";
  host.logs.follow(root, node, options().declared.logs, [&](const auto& name, const auto& bytes) {
    std::ofstream(options().directory + "/" + name + ".log", std::ios::app) << bytes;
  });
}

// A start may write settings and logs to $DATA, although the data goes elsewhere.
void HostCluster::look_for_data(NodeId node) {
  Host& host = hosts_.at(node);
  const bool has_writers = std::ranges::any_of(
      clients(), [](const scenarios::ClientSlot& slot) { return slot.spec.read_ppm < 1'000'000; });
  const auto was_written = [&](const std::string& folder) {
    return DataFiles(folder).was_written_since(
        has_writers ? host.ready_at : std::filesystem::file_time_type::min());
  };
  host.uses_disk =
      host.uses_disk || !options().is_foreign ||
      (host.disk->has_power() && (was_written(data_of(node)) || was_written(host_changes(node))));
}

std::optional<std::string> HostCluster::doubt() const {
  std::string idle;
  for (const auto& [node, host] : hosts_) {
    if (host.had_disk_fault && !host.uses_disk) idle = scenarios::name_of(node);
  }
  if (!idle.empty() &&
      std::ranges::none_of(hosts_, [](const auto& one) { return one.second.uses_disk; })) {
    return "faults of the disk had no effect, because " + idle +
           " wrote nothing to $DATA while the clients ran; let the server keep its data there, or "
           "set HOST_FOLDERS";
  }
  std::map<std::string, bool> has_struck;
  for (const scenarios::FaultPeriod& period : fault_periods()) {
    if (period.fault.kind == FaultKind::kOwn)
      has_struck[name_of_own(script()->file(), period.fault)] |= period.struck;
  }
  for (const auto& [name, struck] : has_struck) {
    if (!struck) return "fault_" + name + "() has always failed; see the logs n*-faults.log";
  }
  return std::nullopt;
}

}  // namespace plumbline::harness
