// What the mistakes of an operator do to the disks of a SimCluster.

#include <algorithm>
#include <utility>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr trace::Kind kFileRemoved{"disk.file_removed", "the operator removes {a:name}"};

// With an amount of 1 these are all empty files. Otherwise, or if none is empty, it is any one.
std::vector<std::string> files_to_remove(const sim::Names& names, const Fault& fault, NodeId node,
                                         KeyedRandom& random) {
  std::vector<std::string> all;
  std::vector<std::string> empty;
  for (const auto& [path, name] : names) {
    if (name.is_directory()) continue;
    all.push_back(path);
    if (name.file->size() == 0) empty.push_back(path);
  }
  if (all.empty() || (fault.amount == 1 && !empty.empty())) return empty;
  return {all[random.below(Key("nemesis.missing_file").with(fault.id).with(node), all.size())]};
}

}  // namespace

bool SimCluster::can_afford(FaultKind, NodeId) const {
  return open_mistakes_.empty() && std::all_of(nodes_.begin(), nodes_.end(), [this](NodeId node) {
           return is_up(node) || !may_start(node);
         });
}

sim::DiskState SimCluster::sibling_disk(NodeId node, std::uint64_t) {
  assert_failed("a cluster that can make sibling-disk has such a disk", __FILE__, __LINE__,
                name_of(node));
}

bool SimCluster::has_usual_disk(NodeId node) const {
  return simulation_.has_own_disk(node) && !has_open_mistake(node) && !disk_was_wiped(node) &&
         may_start(node);
}

bool SimCluster::copy_disk(const Fault& fault, NodeId node) {
  if (!has_usual_disk(node)) return false;
  old_copies_[node][fault.id] = simulation_.disk(node).copy();
  return true;
}

bool SimCluster::may_make_mistake(const Fault& fault, NodeId node) const {
  if (fault.kind == FaultKind::kOldCopy) {
    const auto copies = old_copies_.find(node);
    if (copies == old_copies_.end() || !copies->second.contains(fault.id)) return false;
  }
  return !faults_over_ && has_usual_disk(node) && can_afford(fault.kind, node);
}

void SimCluster::make_mistake(const Fault& fault, NodeId node) {
  simulation_.kill(node);  // it may still be winding down
  if (fault.kind == FaultKind::kEmptied) {
    simulation_.wipe_disk(node);
  } else if (fault.kind == FaultKind::kOldCopy) {
    simulation_.swap_disk(node, old_copies_.at(node).at(fault.id));
    old_copies_.at(node).erase(fault.id);
  } else if (fault.kind == FaultKind::kSiblingDisk) {
    const Key seed = Key("nemesis.sibling_disk").with(fault.id).with(node);
    sim::DiskState disk = sibling_disk(node, random().bits(seed));
    simulation_.swap_disk(node, disk);
    open_mistakes_[node] = {fault.kind, std::move(disk), {}};
  } else {
    PLUMB_ASSERT(fault.kind == FaultKind::kMissingFile);
    sim::DiskState disk = simulation_.disk(node).copy();
    sim::Names removed;
    sim::Names exposed = disk.names();
    std::erase_if(exposed, [this](const auto& one) { return !may_go_missing(one.first); });
    for (const std::string& path : files_to_remove(exposed, fault, node, random())) {
      simulation_.tell(kFileRemoved, simulation_.trace().name(path));
      removed[path] = disk.take_out(path);
    }
    simulation_.swap_disk(node, disk);
    open_mistakes_[node] = {fault.kind, {}, std::move(removed)};
  }
  disk_changed(node, fault.kind, /*undone=*/false);
}

void SimCluster::end_mistake(NodeId node, bool undo) {
  auto open = open_mistakes_.extract(node);
  if (open.empty() || !undo) return;
  simulation_.kill(node);  // it may still be winding down
  OpenMistake& mistake = open.mapped();
  if (mistake.kind == FaultKind::kMissingFile) {
    mistake.own_disk = simulation_.disk(node).copy();
    for (const auto& [path, file] : mistake.removed) mistake.own_disk.put_back(path, file);
  }
  simulation_.swap_disk(node, mistake.own_disk);
  disk_changed(node, mistake.kind, /*undone=*/true);
}

}  // namespace plumbline::scenarios
