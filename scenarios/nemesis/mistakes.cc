#include "scenarios/nemesis/registry.h"

// Mistakes of an operator with a data directory. Each waits until the store can afford it, so a
// fault with several nodes strikes them one after another, also after its own time is over.
namespace plumbline::scenarios {
namespace {

constexpr Duration kLookAgainAfter = milliseconds(40);
// A node that has run for so long without a file does not need it back.
constexpr Duration kRunsWithoutFile = seconds(2);

// Returns false if it has to wait.
using Step = bool (*)(Torment&, const Fault&, NodeId);

void keep_trying(Torment& torment, const Fault& fault, NodeId node, Step step) {
  if (torment.is_over() || step(torment, fault, node)) return;
  Cluster& cluster = torment.cluster();
  cluster.at(cluster.now() + kLookAgainAfter,
             [&torment, fault, node, step] { keep_trying(torment, fault, node, step); });
}

template <Step step>
bool start_at_each(Torment& torment, const Fault& fault) {
  for (const NodeId node : torment.targets(fault)) keep_trying(torment, fault, node, step);
  return false;
}

// Leaves the node down.
bool kill_and_change(Torment& torment, const Fault& fault, NodeId node) {
  if (!torment.cluster().may_make_mistake(fault, node)) return false;
  torment.take_down(fault.id, node, Torment::Death::kKill);
  torment.cluster().make_mistake(fault, node);
  torment.note_made(fault.id);
  return true;
}

bool restart_changed(Torment& torment, const Fault& fault, NodeId node) {
  if (!kill_and_change(torment, fault, node)) return false;
  torment.release(fault.id, node);
  return true;
}

void restart_corrected(Torment& torment, std::uint32_t fault, NodeId node) {
  torment.take_down(fault, node, Torment::Death::kKill);
  torment.cluster().end_mistake(node, /*undo=*/true);
  torment.release(fault, node);
}

bool begin_old_copy(Torment& torment, const Fault& fault, NodeId node) {
  Cluster& cluster = torment.cluster();
  if (!cluster.copy_disk(fault, node)) return false;
  cluster.at(cluster.now() + fault.duration,
             [&torment, fault, node] { keep_trying(torment, fault, node, restart_changed); });
  return true;
}

bool begin_emptied(Torment& torment, const Fault& fault, NodeId node) {
  if (!kill_and_change(torment, fault, node)) return false;
  torment.undo_by(torment.cluster().now() + fault.duration,
                  [&torment, id = fault.id, node] { torment.release(id, node); });
  return true;
}

// Another fault may hold the node down, so that it has not yet missed the file.
void return_file_if_halted(Torment& torment, std::uint32_t fault, NodeId node, Duration up_for) {
  Cluster& cluster = torment.cluster();
  if (cluster.has_halted(node)) return restart_corrected(torment, fault, node);
  if (up_for >= kRunsWithoutFile) return cluster.end_mistake(node, /*undo=*/false);
  up_for = cluster.is_up(node) ? up_for + kLookAgainAfter : Duration{};
  cluster.at(cluster.now() + kLookAgainAfter, [&torment, fault, node, up_for] {
    return_file_if_halted(torment, fault, node, up_for);
  });
}

bool begin_missing_file(Torment& torment, const Fault& fault, NodeId node) {
  if (!restart_changed(torment, fault, node)) return false;
  torment.undo_by(torment.cluster().now() + fault.duration, [&torment, id = fault.id, node] {
    return_file_if_halted(torment, id, node, {});
  });
  return true;
}

bool begin_sibling_disk(Torment& torment, const Fault& fault, NodeId node) {
  if (!restart_changed(torment, fault, node)) return false;
  torment.undo_by(torment.cluster().now() + fault.duration,
                  [&torment, id = fault.id, node] { restart_corrected(torment, id, node); });
  return true;
}

constexpr NemesisEntry kMistakeNemeses[] = {
    {FaultKind::kOldCopy, start_at_each<begin_old_copy>},
    {FaultKind::kEmptied, start_at_each<begin_emptied>},
    {FaultKind::kMissingFile, start_at_each<begin_missing_file>},
    {FaultKind::kSiblingDisk, start_at_each<begin_sibling_disk>},
};

}  // namespace

std::span<const NemesisEntry> mistake_nemeses() { return kMistakeNemeses; }

}  // namespace plumbline::scenarios
