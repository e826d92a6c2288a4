// The part of HostCluster that makes the mistakes of an operator. A store survives only one at a
// time, and the harness cannot look into it. So each mistake waits for a calm time.

#include <algorithm>

#include "scenarios/processes/hosts/data_files.h"
#include "scenarios/processes/hosts/host_cluster.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/script/script_run.h"

namespace plumbline::harness {
namespace {

constexpr Duration kLookForCalmEvery = milliseconds(20);
// Until then, the observer may still have an answer of the node's former process.
constexpr Duration kObservedAfter = seconds(1);
constexpr Duration kCalmFor = seconds(2);

bool is_in_force(const scenarios::FaultPeriod& period) {
  return period.ended == TrueTime::never() &&
         family_of(period.fault.kind) != scenarios::FaultFamily::kOperator;
}

}  // namespace

// Another store with the same settings runs first, and leaves its directories.
Status HostCluster::run_sibling(Duration limit) {
  if (std::ranges::count(scenario().faults, FaultKind::kSiblingDisk, &Fault::kind) == 0) return {};
  if (Status started = ProcessCluster::start_nodes(limit); !started) return started;
  loop().run_until([this] { return has_recovered(); }, limit);
  run_for(kCalmFor);
  for (const NodeId node : nodes()) {
    clear_host(node);
    check(DataFiles(data_of(node)).keep_as_sibling());
  }
  return failure_;
}

void HostCluster::watch_calm() {
  const bool is_disturbed =
      now() < last_start_ + kObservedAfter || std::ranges::any_of(fault_periods(), is_in_force) ||
      std::ranges::any_of(
          hosts_, [](const auto& one) { return one.second.has_mistake || one.second.has_rot; });
  if (is_disturbed) {
    calm_since_.reset();
  } else if (!calm_since_ && has_recovered()) {
    calm_since_ = now();
  }
  at(now() + kLookForCalmEvery, [this] { watch_calm(); });
}

bool HostCluster::may_make_mistake(const Fault& /*fault*/, NodeId node) const {
  return !are_faults_over() && is_up(node) && calm_since_ && *calm_since_ + kCalmFor <= now() &&
         (script_run() == nullptr || script_run()->do_damaged_nodes_serve());
}

// The files of a running node would be of different instants.
bool HostCluster::copy_disk(const Fault& fault, NodeId node) {
  if (!may_make_mistake(fault, node)) return false;
  clear_host(node);
  aside([&] { return DataFiles(data_of(node)).take_copy(fault); });
  start(node);
  return true;
}

// The server of a script may keep data anywhere on its disk.
void HostCluster::empty_other_folders(NodeId node) {
  Host& host = hosts_.at(node);
  aside([&] {
    Status done = unmount_own_state(*host.namespaces, options().declared.host_folders);
    if (done) done = run_script("rm -rf " + host_changes(node) + " " + host_tmpdir(node));
    return done ? mount_state(node) : done;
  });
  host.stray_writes.watch(host.namespaces->holder());
}

void HostCluster::make_mistake(const Fault& fault, NodeId node) {
  clear_host(node);
  look_for_data(node);
  hosts_.at(node).had_mistake = true;
  if (script_run() != nullptr) script_run()->note_mistake(node, fault.kind);
  const Key which = Key("nemesis.missing_file").with(fault.id).with(node).with(mistakes_++);
  aside([&, draw = random().bits(which)] { return exposed_files(node).make_mistake(fault, draw); });
  if (script() != nullptr && fault.kind == FaultKind::kEmptied) empty_other_folders(node);
  hosts_.at(node).has_mistake =
      fault.kind == FaultKind::kMissingFile || fault.kind == FaultKind::kSiblingDisk;
  allow_halts(node);
  calm_since_.reset();
  last_start_ = now();
}

void HostCluster::end_mistake(NodeId node, bool undo) {
  if (undo || !is_up(node)) clear_host(node);
  aside([&] { return DataFiles(data_of(node)).end_mistake(undo); });
  hosts_.at(node).has_mistake = false;
  if (script_run() != nullptr) script_run()->note_end_of_mistake(node, undo);
  allow_halts(node);
}

}  // namespace plumbline::harness
