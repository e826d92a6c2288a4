#include "nodes/replica/saver.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/replica/hosting.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kSaved{
    "replica.groups_saved",
    "has flushed the states of {a} groups; {b} bytes of entries stay in memory"};
const trace::Probe kCutForMemory{"replica.log_cut_for_memory", trace::Probe::Need::kOptional};
constexpr Duration kFlushAgainEvery = milliseconds(100);

}  // namespace

void Saver::start() {
  node_.world.tasks.spawn("save groups", [this](Yield& yield) {
    Status saved;
    while (saved) {
      wanted_.wait(yield);
      wanted_.clear();
      saved = run_round(yield);
    }
    node_.world.tasks.halt("cannot save the states of the groups: " + saved.error().message() +
                           (saved.error().code == Errc::kCorrupt ? kAnyMemberAdvice : ""));
  });
}

std::uint64_t Saver::bytes_per_round() const {
  const ReplicaOptions& options = node_.options;
  std::uint64_t bytes = options.entry_bytes_max / 4;
  for (const std::uint64_t limit : {options.snapshot_log_bytes, options.log_bytes_max / 4}) {
    if (limit != 0) bytes = std::min(bytes, limit);
  }
  return bytes;
}

void Saver::note_applied(std::uint64_t entries, std::uint64_t bytes) {
  applied_entries_ += entries;
  applied_bytes_ += bytes;
  const std::uint64_t most = node_.options.snapshot_log_entries;
  if (applied_bytes_ >= bytes_per_round() || (most != 0 && applied_entries_ >= most)) save();
}

// Fixed groups and elections make the log grow as well.
void Saver::note_log_flushed() {
  least_log_bytes_ = std::min(least_log_bytes_, node_.log.bytes());
  if (!groups_.empty() && node_.log.bytes() - least_log_bytes_ > bytes_per_round()) save();
}

void Saver::save(UniqueFunction<void()> done) {
  if (done) waiting_.push_back(std::move(done));
  wanted_.set();
}

void Saver::free_space() {
  // Deletes free space only after they have been flushed.
  const bool has_deletes = applied_entries_ > 0 && node_.log.has_space_for_deletes();
  if (groups_.empty() || (node_.log.segments() == 1 && !has_deletes)) return;
  for_space_ = true;
  save();
}

Status Saver::run_round(Yield& yield) {
  struct Noted {
    GroupId group;
    ReplicaId self;
    LogIndex index;
  };
  std::vector<Noted> noted;
  for (const GroupId id : groups_) {
    const HostedGroup* const group = node_.find(id);
    if (group != nullptr) noted.push_back({id, group->options().self, group->in_engine()});
  }
  applied_entries_ = applied_bytes_ = 0;
  least_log_bytes_ = node_.log.bytes();
  std::vector<UniqueFunction<void()>> waiting = std::exchange(waiting_, {});
  if (Status flushed = flush_engine(yield); !flushed) return flushed;
  marks::may_stall(yield, "replica.engine_flushed");
  for (const Noted& one : noted) {
    HostedGroup* const group = node_.find(one.group);
    if (group == nullptr || group->options().self != one.self) continue;
    group->note_saved(one.index);
    group->cut_log(/*keep_for_followers=*/!for_space_);
  }
  for_space_ = false;
  enforce_limits();
  carry_entries();
  node_.world.trace.emit(kSaved, noted.size(), node_.entry_bytes);
  for (UniqueFunction<void()>& done : waiting) done();
  return remove_files(yield);
}

// Other work of the node runs first, also if the engine has nothing to write.
Status Saver::flush_engine(Yield& yield) {
  log::SpaceClaim waiting;
  for (Duration pause;; pause = kFlushAgainEvery) {
    node_.world.tasks.sleep_until(yield, node_.world.clock.now() + pause);
    Status flushed = node_.host.flush(yield);
    if (flushed || flushed.error().code != Errc::kNoSpace) return flushed;
    node_.log.wait_for_space(waiting);
  }
}

// Followers that lag need snapshots after this. For memory the longest logs are cut first.
void Saver::enforce_limits() {
  const std::uint64_t most = node_.options.entry_bytes_max;
  const auto cut = [this](GroupId id) {
    if (HostedGroup* const group = node_.find(id)) group->cut_log(/*keep_for_followers=*/false);
  };
  if (node_.log.bytes() / 2 > most) {
    for (const GroupId id : std::set(groups_)) cut(id);
  }
  if (node_.entry_bytes <= most / 2) return;
  node_.world.trace.reached(kCutForMemory);
  std::vector<std::pair<std::uint64_t, GroupId>> sizes;
  for (const GroupId id : groups_) {
    if (const HostedGroup* const group = node_.find(id))
      sizes.emplace_back(group->entry_bytes(), id);
  }
  std::sort(sizes.begin(), sizes.end());
  for (; !sizes.empty() && node_.entry_bytes > most / 2; sizes.pop_back()) cut(sizes.back().second);
}

// A quiet group may have entries that cannot be cut: it has no quorum, or keeps them for a
// follower. They are written again when they are a small part of a long log.
void Saver::carry_entries() {
  log::Log::Carried carried;
  const bool is_worth_it = node_.log.bytes() > 2 * bytes_per_round() + 8 * node_.entry_bytes;
  for (const GroupId id : groups_) {
    const HostedGroup* const group = is_worth_it ? node_.find(id) : nullptr;
    if (group == nullptr) continue;
    const raft::Raft& core = *group->core();
    for (LogIndex i = core.base().index.next(); i <= core.last_index(); i = i.next()) {
      carried[id].push_back(record_of(id, i, core.entry(i)));
    }
  }
  node_.log.carry(std::move(carried));
}

// Also forgets the groups that need no further round.
Status Saver::remove_files(Yield& yield) {
  for (const GroupId id : std::set(groups_)) {
    if (HostedGroup* const group = node_.find(id)) {
      Status removed = group->remove_needless_files(yield);
      if (!removed && removed.error().code != Errc::kNoSpace) return removed;
      if (group->entry_bytes() > 0 || group->has_files()) continue;
    }
    groups_.erase(id);
  }
  return {};
}

}  // namespace plumbline::replica
