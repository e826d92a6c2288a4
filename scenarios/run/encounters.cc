#include "scenarios/run/encounters.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "checker/history/text.h"
#include "sim/disk/disk_records.h"
#include "sim/net/mishaps.h"

namespace plumbline::scenarios {
namespace {

namespace records = sim::disk_records;
using enum FaultKind;

bool is_any(const trace::Kind& kind, std::initializer_list<trace::Kind> kinds) {
  return std::ranges::count(kinds, kind.id, &trace::Kind::id) > 0;
}

bool causes(const LinkFault& effect, sim::Harm harm) {
  switch (harm) {
    case sim::Harm::kBlock: return effect.blocked;
    case sim::Harm::kClog: return effect.clogged;
    case sim::Harm::kLoss: return effect.loss_ppm > 0;
    default: return effect.delay_extra_max.ns > 0;
  }
}

}  // namespace

Encounters::Encounters(SimCluster& cluster, const Torment& torment, Options options)
    : cluster_(cluster), torment_(torment), options_(std::move(options)) {
  for (const NodeId node : cluster.nodes()) nodes_[node];
  cluster.simulation().trace().set_on_record(std::bind_front(&Encounters::take, this));
  cluster.simulation().set_on_harm(
      [this](sim::Harm harm, NodeId from, NodeId to) { take_packet(harm, from, to); });
}

Encounters::~Encounters() {
  cluster_.simulation().trace().set_on_record({});
  cluster_.simulation().set_on_harm({});
}

std::vector<std::size_t> Encounters::in_force(FaultKind kind, NodeId node) const {
  std::vector<std::size_t> found;
  const std::vector<FaultPeriod>& periods = cluster_.fault_periods();
  for (std::size_t i = 0; i < periods.size(); ++i) {
    const Fault& fault = periods[i].fault;
    if (fault.kind != kind) continue;
    const bool is_for_good = kind == kClockStep && fault.duration.ns == 0;
    if ((periods[i].ended == TrueTime::never() || is_for_good) &&
        std::ranges::count(torment_.targets(fault), node) > 0)
      found.push_back(i);
  }
  return found;
}

bool Encounters::meet(FaultKind kind, NodeId node) {
  const std::vector<std::size_t> periods = in_force(kind, node);
  for (const std::size_t period : periods) ++counts_[period];
  return !periods.empty();
}

void Encounters::take(const trace::Kind& kind, const sim::TraceRecord& record) {
  const NodeId node(record.node);
  if (!nodes_.contains(node)) return;
  const std::string_view name = kind.name;
  if (name == "stream.reset") packets_ += meet(kResetConnections, node) ? 1 : 0;
  if (name == "node.start") {
    for (UnreadDamage& damage : nodes_.at(node).unread) damage.is_visible = true;
  }
  if (!name.starts_with("disk.")) return;

  const auto fail = [&](FaultKind cause) {
    failed_calls_ += meet(cause, node) ? 1 : 0;
    if (cause != kDiskFull) options_.on_io_error(node);
  };
  if (kind.id == records::kFull.id) return fail(kDiskFull);
  if (kind.id == records::kReadFailed.id) return fail(kDiskReadError);
  if (kind.id == records::kWriteFailed.id) return fail(kDiskWriteError);
  if (kind.id == records::kSyncFailed.id) return fail(kDiskSyncError);

  if (kind.id == records::kCrashedInside.id) meet(kKillInDiskCall, node);
  const bool is_sync = name.starts_with("disk.sync");
  if (is_sync) meet(kDiskLies, node);
  if (is_sync || kind.id == records::kRename.id) meet(kDiskSlow, node);

  if (name == "disk.bytes_lost") lost_bytes_ += record.c;
  if (name == "disk.name_lost") ++lost_names_;
  if (name == "disk.rotten") {
    const std::uint64_t byte = record.b * sim::kSectorBytes + record.c / 8;
    take_damage(node, record.a, byte, byte + 1);
  }
  if (kind.id == records::kReadAfterDamage.id) return take_read(record);
  if (is_any(kind, {records::kWrite, records::kResize, records::kCreate, records::kRemove,
                    records::kRename, records::kHardLink, records::kMakeDirectory}) ||
      name == "disk.exchange" || name == "disk.punch")
    take_change(kind, record);
  if (name == "disk.write_lost") {
    nodes_.at(node).has_lost_write = true;
    options_.on_lost_write(node);
  }
  if (name == "disk.write_lost" || name == "disk.write_astray")
    take_damage(node, record.a, record.b * sim::kSectorBytes,
                (record.b + record.c) * sim::kSectorBytes);
}

void Encounters::take_change(const trace::Kind& kind, const sim::TraceRecord& record) {
  const NodeId node(record.node);
  NodeState& state = nodes_.at(node);
  // Damage that the node replaces or removes before it reads it has tested nothing. The record of a
  // write that was lost comes just after that of its damage.
  const bool is_lost = std::exchange(state.has_lost_write, false);
  std::erase_if(state.unread, [&](const UnreadDamage& damage) {
    if (kind.id == records::kRename.id) return damage.path == record.b;
    if (damage.path != record.a) return false;
    if (kind.id == records::kResize.id) return record.b <= damage.from;
    if (kind.id != records::kWrite.id) return kind.id == records::kRemove.id;
    return !is_lost && record.b <= damage.from && damage.to <= record.b + record.c;
  });
  for (UnreadDamage& damage : state.unread) {
    if (kind.id == records::kRename.id && damage.path == record.a) damage.path = record.b;
  }
  if (!options_.counts_writes_of(node)) return;
  ++state.changes;
  state.has_changed_disk = true;
  if (cluster_.simulation().trace().word_of(record.a).starts_with(options_.data_prefix))
    state.changed_data_at = cluster_.now();
}

void Encounters::take_read(const sim::TraceRecord& record) {
  const std::size_t met =
      std::erase_if(nodes_.at(NodeId(record.node)).unread, [&](const UnreadDamage& damage) {
        const std::uint64_t end = record.b + record.c;
        const bool overlaps = damage.from == damage.to ? record.b <= damage.to && damage.from <= end
                                                       : record.b < damage.to && damage.from < end;
        const bool is_read = damage.is_visible && damage.path == record.a && overlaps;
        if (is_read) ++counts_[damage.period];
        return is_read;
      });
  damaged_reads_ += met > 0 ? 1 : 0;
}

void Encounters::take_packet(sim::Harm harm, NodeId from, NodeId to) {
  const std::vector<FaultPeriod>& periods = cluster_.fault_periods();
  const std::map<std::uint32_t, LinkFault> effects = torment_.faults_on_link(from, to);
  bool is_met = false;
  for (std::size_t i = 0; i < periods.size(); ++i) {
    const auto effect = effects.find(periods[i].fault.id);
    if (periods[i].ended != TrueTime::never() || effect == effects.end() ||
        !causes(effect->second, harm))
      continue;
    ++counts_[i];
    is_met = true;
  }
  packets_ += is_met ? 1 : 0;
}

// A correct server has synced what it needs, so a loss of power may take nothing. It has still
// tested each change since the last one.
void Encounters::note_power_loss(NodeId node) {
  PLUMB_ASSERT(!cluster_.fault_periods().empty(), "only a fault that begins cuts the power");
  counts_[cluster_.fault_periods().size() - 1] += std::exchange(nodes_.at(node).changes, 0);
}

void Encounters::note_mistake(NodeId node, FaultKind kind) {
  const NodeState& state = nodes_.at(node);
  const std::vector<FaultPeriod>& periods = cluster_.fault_periods();
  for (std::size_t i = periods.size(); i-- > 0;) {
    if (periods[i].fault.kind != kind ||
        std::ranges::count(torment_.targets(periods[i].fault), node) == 0)
      continue;
    // `emptied` reaches the whole disk. An old copy lacks only what came after its fault began.
    const TrueTime since = kind == kOldCopy ? periods[i].started : TrueTime();
    if (kind == kEmptied ? state.has_changed_disk : state.changed_data_at >= since) ++counts_[i];
    return;
  }
}

void Encounters::note_clock_read(NodeId node, bool is_wall_clock) {
  meet(kClockDrift, node);
  if (!is_wall_clock) return;
  meet(kClockStep, node);
  meet(kClockFreeze, node);
}

void Encounters::note_truncation(NodeId node, std::uint64_t path, std::uint64_t size) {
  take_damage(node, path, size, size);
}

void Encounters::take_damage(NodeId node, std::uint64_t path, std::uint64_t from,
                             std::uint64_t to) {
  for (const FaultKind kind : {kBitRot, kTruncateFile, kLostWrite, kMisdirectedWrite}) {
    const std::vector<std::size_t> periods = in_force(kind, node);
    if (!periods.empty()) return nodes_.at(node).unread.push_back({periods.back(), path, from, to});
  }
}

bool Encounters::has_unread_damage(NodeId node) const {
  return nodes_.contains(node) && !nodes_.at(node).unread.empty();
}

std::uint64_t Encounters::count(std::size_t period) const {
  return counts_.contains(period) ? counts_.at(period) : 0;
}

std::string Encounters::describe() const {
  std::string text;
  for (const auto& [number, noun] : {std::pair(failed_calls_, "failed call"),
                                     {lost_bytes_, "lost byte"},
                                     {lost_names_, "lost name"},
                                     {damaged_reads_, "damaged read"},
                                     {packets_, "disturbed packet"}}) {
    if (number > 0) text += (text.empty() ? "" : ", ") + checker::count_text(number, noun);
  }
  return text;
}

}  // namespace plumbline::scenarios
