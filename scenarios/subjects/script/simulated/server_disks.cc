// The part of ServerCluster that knows the disks of its hosts.

#include <fnmatch.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "scenarios/subjects/script/simulated/server_cluster.h"
#include "scenarios/system/group_observer.h"

namespace plumbline::servers {
namespace {

constexpr trace::Kind kTruncated{"disk.truncated", "{a:name} loses all after its first {b} bytes"};
constexpr std::string_view kDataOnDisk = "data/";
constexpr std::string_view kChangesOnDisk = "changes/";
// Without FILES_TO_DAMAGE, faults spare these files of an image.
constexpr const char* kNoData[] = {"/etc/*",     "/run/*",     "/tmp/*",
                                   "/var/log/*", "/var/tmp/*", "/*.pyc"};

}  // namespace

void ServerCluster::insert_prepared_disks() {
  for (const auto& [node, prepared] : server_->disks) {
    sim::DiskState disk = prepared.copy();
    disk.set_serial(simulation().disk(node).serial());
    simulation().swap_disk(node, disk);
  }
  // Otherwise the prepared files would be of the future.
  for (const NodeId node : simulation().nodes())
    simulation().step_wall_clock(node, server_->setup_time);
}

void ServerCluster::set_disk_fault(NodeId node, const scenarios::DiskFault& fault) {
  SimCluster::set_disk_fault(node, fault);
  run_->note_disk_fault(node, fault);
}

void ServerCluster::power_loss(NodeId node) {
  SimCluster::power_loss(node);
  encounters_->note_power_loss(node);
}

// A host with an image or with volumes may keep its data anywhere.
sim::Area ServerCluster::area_of(scenarios::Structure /*where*/) const {
  const bool has_only_data = std::ranges::all_of(server_->hosts.layouts, [](const auto& layout) {
    return layout.image.empty() && layout.mounts.empty();
  });
  return {has_only_data ? std::string(kDataOnDisk) : ""};
}

bool ServerCluster::may_go_missing(const std::string& path) const {
  const bool is_in_data = path.starts_with(kDataOnDisk);
  if (!is_in_data && !(path.starts_with(kChangesOnDisk) && area_of({}).has_file(path)))
    return false;
  const std::string name = path.substr(is_in_data ? kDataOnDisk.size() : kChangesOnDisk.size() - 1);
  const auto matches = [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  };
  const std::vector<std::string>& patterns = file().files_to_damage();
  return patterns.empty() ? std::ranges::none_of(kNoData, matches)
                          : std::ranges::any_of(patterns, matches);
}

std::optional<std::string> ServerCluster::choose_file(NodeId node, const Key& which) {
  std::vector<std::string> paths;
  for (const auto& [path, name] : simulation().disk(node).names()) {
    if (!name.is_directory() && name.file->durable_size() > 0 && may_go_missing(path))
      paths.push_back(path);
  }
  if (paths.empty()) return std::nullopt;
  return paths[random().below(which.of("server.damaged_file"), paths.size())];
}

bool ServerCluster::rot(NodeId node, scenarios::Structure /*where*/, const Key& which) {
  const std::optional<std::string> path = choose_file(node, which);
  if (!path || !simulation().rot(node, which, {*path})) return false;
  run_->note_damage(node);
  return true;
}

bool ServerCluster::truncate_file(NodeId node, std::int64_t bytes, const Key& which) {
  kill(node);  // its server may have ended by itself
  const std::optional<std::string> path = choose_file(node, which);
  if (!path) return false;
  sim::Inode& content = **simulation().disk(node).find(*path);
  content.resize_durably(content.size() -
                         std::min(content.size(), static_cast<std::uint64_t>(bytes)));
  const std::uint64_t name = simulation().trace().name(*path);
  simulation().tell(kTruncated, name, content.size());
  encounters_->note_truncation(node, name, content.size());
  ++nodes_state_.at(node).truncations;
  return true;
}

std::uint64_t ServerCluster::damages(NodeId node) const {
  return SimCluster::damages(node) +
         (nodes_state_.contains(node) ? nodes_state_.at(node).truncations : 0);
}

// A store survives one mistake at a time, and nobody can look into this one. So each mistake waits
// until all nodes have been ready for a while. A node may be ready long before it has its data
// back, so a further mistake also waits for the store's own observer, if there is one.
bool ServerCluster::can_afford(FaultKind kind, NodeId node) const {
  const bool is_disturbed = std::ranges::any_of(fault_periods(), [](const auto& period) {
    return period.ended == TrueTime::never() && period.fault.kind != FaultKind::kPreempt &&
           family_of(period.fault.kind) != scenarios::FaultFamily::kOperator;
  });
  if (has_made_mistake_ && store_observer_ != nullptr && !store_observer_->has_recovered())
    return false;
  return SimCluster::can_afford(kind, node) && !is_disturbed && script_->has_recovered() &&
         run_->do_damaged_nodes_serve() &&
         std::ranges::all_of(nodes_state_, [this](const auto& one) {
           return now() > one.second.started + seconds(3) && !disk_was_damaged(one.first);
         });
}

void ServerCluster::disk_changed(NodeId node, FaultKind kind, bool undone) {
  if (undone) return;
  has_made_mistake_ = true;
  // What the observer knows is of the former disk.
  if (auto* const group = dynamic_cast<scenarios::GroupObserver*>(store_observer_))
    group->note_wiped(node);
  run_->note_mistake(node, kind);
  encounters_->note_mistake(node, kind);
}

void ServerCluster::end_mistake(NodeId node, bool undo) {
  SimCluster::end_mistake(node, undo);
  run_->note_end_of_mistake(node, undo);
}

void ServerCluster::note_write(NodeId node, const std::string& path) {
  if (run_ && path.starts_with('/') && run_->counts_writes_of(node))
    run_->note_write_elsewhere(node, path);
}

}  // namespace plumbline::servers
