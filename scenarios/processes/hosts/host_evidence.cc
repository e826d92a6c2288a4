// The part of HostCluster that looks for evidence that faults have reached the server of a script.

#include <algorithm>
#include <fstream>

#include "scenarios/processes/hosts/host_cluster.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/subjects/script/script_run.h"

namespace plumbline::harness {

using scenarios::Evidence;

void HostCluster::note_evidence(Evidence evidence, const std::set<NodeId>& nodes, TrueTime at) {
  for (std::size_t i = 0; i < fault_periods().size(); ++i) {
    const scenarios::FaultPeriod& period = fault_periods()[i];
    const Fault& fault = period.fault;
    const bool is_for_good =
        shape_of(fault.kind).lasts == scenarios::Lasts::kEither && fault.duration.ns == 0;
    const bool is_there = fault.nodes.empty() || std::ranges::any_of(fault.nodes, [&](auto node) {
                            return nodes.contains(NodeId(node));
                          });
    if (shape_of(fault.kind).evidence == evidence && is_there && period.started <= at &&
        (at <= period.ended || is_for_good))
      reached_.insert(i);
  }
}

// A loss of power and `emptied` reach the whole disk, but the other mistakes only $DATA.
bool HostCluster::has_evidence(std::size_t period) const {
  const Fault& fault = fault_periods()[period].fault;
  if (shape_of(fault.kind).evidence != Evidence::kWrittenData) return reached_.contains(period);
  const bool is_mistake = family_of(fault.kind) == scenarios::FaultFamily::kOperator;
  return std::ranges::any_of(hosts_, [&](const auto& one) {
    const auto& [node, host] = one;
    if (!fault.nodes.empty() && std::ranges::count(fault.nodes, node.value) == 0) return false;
    if (is_mistake && !host.had_mistake) return false;
    return is_mistake && fault.kind != FaultKind::kEmptied ? host.has_written_data
                                                           : host.has_written_disk;
  });
}

// The counters end with their filter.
void HostCluster::count_packets(NodeId node) {
  const Host& host = hosts_.at(node);
  if (script() == nullptr || host.filter == filter_script({}, false)) return;
  const std::string listing = host_folder(node) + "-filter";
  aside([&] { return run_script(kListFilter + (" >" + listing), host.namespaces->descriptor()); });
  std::ifstream rules(listing);
  for (std::string rule; std::getline(rules, rule);) {
    if (!has_met_packets(rule)) continue;
    const std::optional<NodeId> sender = dropped_sender(rule);
    note_evidence(sender ? Evidence::kDroppedPacket : Evidence::kResetPacket,
                  {node, sender.value_or(node)}, host.filter_since);
  }
}

void HostCluster::look_for_evidence() {
  for (const auto& [link, age] : delays_.take_delayed())
    note_evidence(Evidence::kDelayedPacket, {link.first, link.second}, now() - age);
  const auto& operations = recorder().history().operations;
  bool has_new_error = false;
  for (; answered_ < operations.size() && operations[answered_].returned_at != checker::kNever;
       ++answered_) {
    const checker::Operation& op = operations[answered_];
    has_new_error |= op.outcome != checker::Outcome::kOk && errors_.emplace(op.note()).second;
  }
  const bool are_all_ready = std::ranges::all_of(
      nodes(), [this](NodeId node) { return is_up(node) && script()->is_ready(node); });
  for (auto& [node, host] : hosts_) {
    if (are_clocks_read_ && host.clock->was_read()) {
      note_evidence(Evidence::kClockRead, {node}, looked_at_);
      host.clock->forget_reads();
    }
    if (has_halted(node) || (has_new_error && are_all_ready))
      note_evidence(Evidence::kComplaint, {node}, now());
    look_at_damage(node);
  }
  looked_at_ = now();
}

void HostCluster::look_at_damage(NodeId node) {
  Host& host = hosts_.at(node);
  std::erase_if(host.unread, [&](const auto& damage) {
    if (!host.disk->has_power() || !was_read_since_damage(damage.first)) return false;
    reached_.insert(damage.second);
    return true;
  });
}

void HostCluster::note_log_line(NodeId node, const std::string& line) {
  static const Pattern kLackOfSpace =
      *Pattern::compile("[Nn]o space|ENOSPC|enospc|[Dd]isk (is )?full|[Oo]ut of (disk )?space");
  if (hosts_.at(node).full_until == TrueTime::never() && kLackOfSpace.is_in(line))
    note_evidence(Evidence::kComplaint, {node}, now());
}

void HostCluster::look_at_hosts() {
  for (auto& [node, host] : hosts_) {
    copy_logs(node);
    note_stray_writes(node, host.stray_writes.take_written());
    if (script_run()->counts_writes_of(node))
      host.ready_at = std::min(host.ready_at, std::chrono::file_clock::now());
  }
  look_for_evidence();
}

void HostCluster::copy_logs(NodeId node) {
  Host& host = hosts_.at(node);
  if (!host.disk->has_power()) return;
  const std::string root = "/proc/" + std::to_string(host.namespaces->holder()) + "/root";
  host.logs.follow(root, node, options().declared.logs, [&](const auto& name, const auto& bytes) {
    std::ofstream(options().directory + "/" + name + ".log", std::ios::app) << bytes;
  });
}

void HostCluster::look_for_data(NodeId node) {
  Host& host = hosts_.at(node);
  if (script_run() == nullptr || !host.disk->has_power()) return;
  const auto was_written = [&](const std::string& folder) {
    return DataFiles(folder).was_written_since(host.ready_at);
  };
  host.has_written_data = host.has_written_data || was_written(data_of(node));
  host.has_written_disk = host.has_written_disk || host.has_written_data ||
                          was_written(host_changes(node)) || was_written(host_tmpdir(node));
}

// The end of a process closes its files, which looks like a write.
void HostCluster::note_stray_writes(NodeId node, const std::set<std::string>& paths) {
  if (script_run() == nullptr || !is_up(node) || !script_run()->counts_writes_of(node)) return;
  for (const std::string& path : paths) script_run()->note_write_elsewhere(node, path);
}

}  // namespace plumbline::harness
