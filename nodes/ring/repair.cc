// Anti-entropy. Refills, changes of members and the removal of tombstones all wait for it.
//
// 1. At each interval, a node sends each other node a report with a digest of their shared ranges.
// 2. If the digest differs from its own, the receiver pulls from the sender.
// 3. From the sources whose copies it has, the node concludes whether it is refilled, whether it
//    has the ranges that it gains, and how far the floor may rise.
// 4. It stores its new state, and only then reports these conclusions.

#include "nodes/ring/repair.h"

#include <algorithm>
#include <set>
#include <utility>

namespace plumbline::ring {
namespace {

const trace::Probe kRefilled{"ring.refilled", trace::Probe::Need::kOptional};

constexpr int kIntervalsUntilUnreachable = 4;
// The age of a mark is stored in such steps, so that it outlives restarts.
constexpr int kAgeStepsPerTtl = 16;
constexpr Duration kAgeStepMax = seconds(60);
// A node that lacks nothing for certain rests longer than it has pulled, within a limit.
constexpr int kRestPerPull = 4;
constexpr int kRestIntervalsMax = 8;

}  // namespace

Repair::Repair(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote)
    : world_(world),
      options_(options),
      local_(local),
      remote_(remote),
      puller_(world, local, remote),
      aged_(world.clock.now()),
      next_view_(aged_),
      progress_(world.self) {
  local.on_view([this] { begin_view(); });
  local.on_counted([this] {
    next_report_ = world_.clock.now();
    news_.set();
    differs_.set();
  });
}

void Repair::start(std::function<void()> progressed) {
  progressed_ = std::move(progressed);
  world_.tasks.spawn("ring.report", [this](Yield& yield) { report_for_ever(yield); });
  world_.tasks.spawn("ring.pull", [this](Yield& yield) { pull_for_ever(yield); });
}

// A pull under an earlier view proves nothing: its source may have accepted more writes under that
// view afterwards.
void Repair::begin_view() {
  progress_ = hash_ring::Progress(world_.self);
  own_ = {};
  heard_.clear();
  differing_.clear();
  next_report_ = world_.clock.now();
  news_.set();
  new_view_.set();
}

void Repair::receive(NodeId from, const Report& report) {
  // The sender may have refused earlier reports, under its view before.
  if (heard_.insert_or_assign(from, world_.clock.now()).second) send_report(from);
  progress_.receive(from, report);
  differing_.erase(from);
  // Equal digests count as a complete pull. A whole node does not pull from one that is not whole,
  // which may run on an old copy with deleted values.
  if (report.digest && report.digest == local_.digests().of_shared(from, world_.self)) {
    progress_.note_pulled(from, report);
  } else if (report.digest && (report.whole || !local_.state().whole)) {
    differing_.insert(from);
    differs_.set();
  }
  // Otherwise the next interval is soon enough.
  const bool is_stable = local_.record().step == hash_ring::Step::kStable;
  if (!own_.copied || !is_stable || may_raise_protocol()) news_.set();
}

bool Repair::may_raise_protocol() const {
  const hash_ring::Record& record = local_.record();
  return record.epoch != 0 && record.protocol < options_.protocol &&
         progress_.all_support(record, options_.protocol);
}

bool Repair::is_reachable(NodeId node) const {
  const auto heard = heard_.find(node);
  return heard != heard_.end() &&
         world_.clock.now() - heard->second < options_.interval * kIntervalsUntilUnreachable;
}

bool Repair::is_serving(NodeId node) const {
  return is_reachable(node) && progress_.reports().at(node).whole;
}

void Repair::report_for_ever(Yield& yield) {
  news_.wait(yield);  // for the first view
  for (;;) {
    news_ = {};
    const bool had_copied = own_.copied;
    if (local_.is_trusted()) conclude(yield);
    if (own_.copied != had_copied || world_.clock.now() >= next_report_) {
      next_report_ = world_.clock.now() + options_.interval;
      send_reports();
    }
    progressed_();
    news_.wait_until(yield, world_.tasks, next_report_);
  }
}

void Repair::send_reports() {
  const hash_ring::Record& record = local_.record();
  for (const NodeId node : record.nodes()) send_report(node);
  const Duration silence = options_.interval * kIntervalsUntilUnreachable;
  if (world_.clock.now() < next_view_ + silence) return;
  next_view_ = world_.clock.now();
  // A silent member may have founded a second ring. It then lacks our addresses, and cannot ask.
  for (const auto& [node, addresses] : record.addresses) {
    if (node != world_.self && !addresses.peers.empty() && !is_reachable(node) &&
        record.nodes().contains(node))
      remote_.send_view(node);
  }
}

hash_ring::Lack Repair::find_lack(const State& state, std::map<NodeId, Report> reports) const {
  if (state.whole) return hash_ring::Lack::kNothing;
  reports[world_.self] = {.is_back = state.is_back, .is_restored = local_.is_restored()};
  hash_ring::Disks disks = state.view.disks;
  if (!local_.abandoned().empty()) disks[hash_ring::unknown_disk_of(world_.self)] = world_.self;
  return hash_ring::find_lack(local_.layout(), disks, world_.self, reports);
}

bool Repair::accept_loss() {
  if (lack() < hash_ring::Lack::kData) return false;
  news_.set();
  return accepts_loss_ = true;
}

void Repair::warn_of_lack() {
  using Action = Advice::Action;
  if (!local_.is_durable() || lack() < hash_ring::Lack::kData || std::exchange(has_warned_, true))
    return;
  const Action first = lack() == hash_ring::Lack::kBackup ? Action::kRestoreAll : Action::kPutBack;
  options_.notice({.text = advise(options_.advised,
                                  "refuses keys, because too many of their owners lack the data",
                                  {first, world_.self}) +
                           ". If the data is permanently lost, " + sentence_of({Action::kRefill})});
}

void Repair::conclude(Yield& yield) {
  Duration elapsed = world_.clock.now() - aged_;
  if (elapsed < std::min(options_.tombstone_ttl / kAgeStepsPerTtl, kAgeStepMax)) elapsed = {};
  aged_ = aged_ + elapsed;
  const bool was_whole = local_.state().whole;
  const bool was_old = local_.state().old_floor.has_value();
  local_.update(yield, [&](State& state) { advance(state, elapsed); });
  const State& state = local_.state();
  // The old copy stays in its place for as long as it may be the last one.
  if (may_hold_deleted_values(state) && lack() == hash_ring::Lack::kNothing) {
    local_.abandon(yield,
                   "has an old copy of its data, which may hold keys that were deleted since");
  }
  if (!state.whole) return warn_of_lack();
  const bool has_lost = std::exchange(accepts_loss_, false);
  has_warned_ = false;
  if (!was_whole && (was_old || fetched() > 0 || !local_.abandoned().empty())) {
    world_.trace.reached(kRefilled);
    const std::string folder = local_.abandoned();
    options_.notice(
        {Notice::Level::kInfo,
         "is refilled, and counts in quorums" +
             (folder.empty() || has_lost ? ""
                                         : "; " + folder + " in its folder store may be removed")});
  }
  // A report may have arrived while the state was written.
  if (state.horizon.fence < progress_.highest_fence()) return news_.set();
  own_.copied = own_.copied || progress_.has_copied(local_.layout());
  // Until its pass is complete, the node may hold copies of ranges that no repair covers.
  if (local_.digests().is_complete())
    own_.synced = progress_.synced(local_.record(), state.horizon.fence);
}

void Repair::advance(State& state, Duration elapsed) const {
  const hash_ring::Record& record = state.view.record;
  quorum::Horizon& horizon = state.horizon;
  horizon.raise_fence(progress_.highest_fence());
  if (accepts_loss_) state.old_floor.reset();
  if (may_hold_deleted_values(state)) return;
  if (elapsed > Duration() && !state.old_floor) {
    horizon.pass_time(elapsed, local_.digests().totals().newest_tombstone, options_.tombstone_ttl);
  }
  horizon.floor = std::max(horizon.floor, progress_.floor(record, own_.synced));
  // A joining node accepts writes only after it has stored the fence of a whole member.
  if (find_member(record.members, world_.self) == nullptr && progress_.knows_fence(record)) {
    state.informed = record.epoch;
  }
  // Even an only owner must first learn of its earlier disks, or it would take them for later ones.
  if (!state.whole && progress_.reports().empty()) {
    const std::set<NodeId> nodes = record.nodes();
    if (nodes.size() > 1 && nodes.contains(world_.self)) return;
  }
  if (state.whole) return;
  // An empty directory is no consent to a loss, unless the storage never keeps anything.
  const bool is_content = accepts_loss_ || (!local_.is_durable() && local_.abandoned().empty()) ||
                          find_lack(state, progress_.pulled()) == hash_ring::Lack::kNothing;
  state.whole = progress_.is_refilled(local_.layout(), is_content);
  if (!state.whole) return;
  state.old_floor.reset();
  state.is_back = false;
  if (local_.is_durable() && hash_ring::has_had_other_disk(state.view.disks, world_.self))
    state.view.disks[hash_ring::mark_of_whole(state.past.disk)] = world_.self;
}

// An old copy has all deletes before its floor, and the other owners still have the tombstones
// from the fence on. A delete between both may have left no trace. If keys have only one owner,
// the old copy is all that there is. No tombstone is removed while a member is not whole, so a disk
// that is back has missed none.
bool Repair::may_hold_deleted_values(const State& state) const {
  if (state.is_back) return false;
  return state.old_floor && state.horizon.fence > *state.old_floor && options_.copies > 1;
}

bool Repair::is_old_copy_usable() const {
  const hash_ring::Record& record = local_.record();
  const bool has_all_reports = progress_.reports().size() + 1 >= record.nodes().size();
  return (has_all_reports || progress_.knows_fence(record)) &&
         progress_.highest_fence() <= local_.state().old_floor;
}

void Repair::send_report(NodeId to) {
  if (to == world_.self) return;
  const State& state = local_.state();
  Report report;
  if (local_.is_trusted()) {
    report = own_;
    report.whole = state.whole;
    report.is_back = state.is_back;
    report.is_restored = local_.is_restored();
    report.digest = local_.digests().of_shared(world_.self, to);
  }
  report.fence = state.horizon.fence;
  // An empty node must not copy from an old copy before that was compared with a fence.
  if (state.old_floor && !state.is_back && !is_old_copy_usable()) report.digest.reset();
  remote_.send(to, {.kind = Message::Kind::kReport, .report = report});
}

// One source at a time: after the first, the others have little to send.
void Repair::pull_for_ever(Yield& yield) {
  for (NodeId source;;) {
    while (differing_.empty() || !local_.digests().is_complete()) {
      differs_.clear();
      differs_.wait(yield);
    }
    const auto next = differing_.upper_bound(source);
    source = next == differing_.end() ? *differing_.begin() : *next;
    differing_.erase(source);
    // The pull proves only what the source had reported before it began. A report that arrives
    // meanwhile may have a later fence, so this is a copy.
    const Report report = progress_.reports().at(source);
    const Instant begin = world_.clock.now();
    const bool has_all = is_reachable(source) && puller_.pull(yield, source);
    if (has_all) {
      progress_.note_pulled(source, report);
      news_.set();
    }
    // A full node takes only the tombstones, and would fetch the same values without a pause.
    if (!(has_all && own_.copied) && !local_.is_full()) continue;
    const Instant now = world_.clock.now();
    new_view_ = {};
    new_view_.wait_until(
        yield, world_.tasks,
        now + std::min((now - begin) * kRestPerPull, options_.interval * kRestIntervalsMax));
  }
}

}  // namespace plumbline::ring
