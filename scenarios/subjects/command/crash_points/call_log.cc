#include "scenarios/subjects/command/crash_points/call_log.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/subjects/command/crash_points/call_text.h"
#include "sim/disk/journal.h"

namespace plumbline::crash {
namespace {

constexpr std::string_view kTemporary = "tmp/";
// Without a copy to make, the size of the disk is measured only at every so many points.
constexpr std::size_t kMeasureEvery = 256;
constexpr std::size_t kCopiesMax = 256;  // of a further run
constexpr std::uint64_t kJournalEntriesPerPage = 16;

// What a copy would add to the earlier ones.
std::uint64_t count_pages(const sim::DiskState& disk) {
  std::uint64_t count = disk.names().size() + disk.pending_names().size();
  if (disk.has_journal()) count += disk.journal()->count_entries() / kJournalEntriesPerPage;
  for (const auto& [path, name] : disk.names()) {
    if (!name.is_directory()) count += name.file->count_own_pages();
  }
  return count;
}

}  // namespace

bool is_crash_point(const sim::FileCall& call) {
  const auto is_temporary = [](const std::string& path) {
    return (path + "/").starts_with(kTemporary);
  };
  return !is_temporary(call.path) || (!call.to.empty() && !is_temporary(call.to));
}

sim::DiskState without_temporary_files(const sim::DiskState& disk) {
  sim::DiskState copy = disk.copy();
  copy.wipe(kTemporary);
  return copy;
}

CallLog::CallLog(Run run, std::uint64_t pages_max, std::set<std::size_t> wanted)
    : run_(std::move(run)), pages_max_(pages_max), wanted_(std::move(wanted)) {
  run_(*this);
  for (const auto& [point, disk] : disks_)
    twins_.try_emplace({sim::hash_files(*disk), points_[point].acks}, point);
}

std::optional<std::size_t> CallLog::find_twin(std::uint64_t hash, std::size_t point) const {
  const auto found = twins_.find({hash, points_[point].acks});
  return found != twins_.end() ? std::optional(found->second) : std::nullopt;
}

bool CallLog::note_call(const sim::FileCall& call, const sim::DiskState& disk, TrueTime at,
                        std::uint64_t acks) {
  if (is_crash_point(call)) {
    note_point(disk, {at, acks, disk.last_change()}, &call);
    if (!repeated_) calls_.push_back(call);
    if (wants_callers_ && *repeated_ <= calls_.size() && calls_[*repeated_ - 1].path == call.path)
      calls_[*repeated_ - 1].caller = call.caller;
  }
  return !repeated_ || !wanted_.empty();
}

void CallLog::note_end(const sim::DiskState& disk, TrueTime at, std::uint64_t acks) {
  note_point(disk, {at, acks, disk.last_change()}, nullptr);
}

bool CallLog::add_to_group(Point& point, const sim::FileCall* next) {
  const std::uint64_t before = last_pattern_;
  if (next == nullptr || calls_.empty() || !has_same_target(*next, calls_.back()))
    last_pattern_ = next != nullptr ? hash_bytes(pattern_of(*next, "")) : 0;
  point.group = combine(mix(before), last_pattern_);
  std::vector<std::size_t>& group = groups_[point.group];
  const std::size_t index = group.size();
  group.push_back(points_.size());
  const std::size_t step = std::bit_ceil(index / kDisksOfGroupMax + 1);
  if (step > 1 && index == step / 2 * kDisksOfGroupMax) {
    for (std::size_t i = step / 2; i < index; i += step) {
      if (!wanted_.contains(group[i])) disks_.erase(group[i]);
    }
  }
  return index % step == 0;
}

void CallLog::note_point(const sim::DiskState& disk, Point point, const sim::FileCall* next) {
  const std::size_t number = repeated_ ? (*repeated_)++ : points_.size();
  bool is_kept = false;
  if (repeated_) {
    const bool repeats = number < points_.size() && points_[number].at == point.at &&
                         points_[number].acks == point.acks &&
                         points_[number].last_change == point.last_change;
    if (!repeats) wanted_.clear();
    is_kept = wanted_.erase(number) > 0;
  } else {
    is_kept = (add_to_group(point, next) && pages_kept_ < pages_max_) || wanted_.contains(number);
    points_.push_back(point);
    const std::uint64_t pages = is_kept || number % kMeasureEvery == 0 ? count_pages(disk) : 0;
    largest_copy_ = std::max(largest_copy_, pages);
    if (is_kept) pages_kept_ += pages;
  }
  if (is_kept) disks_[number] = std::make_shared<sim::DiskState>(without_temporary_files(disk));
}

std::shared_ptr<const sim::DiskState> CallLog::disk_at(std::size_t point,
                                                       const std::vector<std::size_t>& next) {
  if (!disks_.contains(point) && point < points_.size() && run_) {
    const std::size_t count =
        std::min<std::size_t>({next.size(), pages_max_ / largest_copy_, kCopiesMax});
    wanted_ = {next.begin(), next.begin() + static_cast<std::ptrdiff_t>(count)};
    wanted_.insert(point);
    disks_.clear();
    repeated_ = 0;
    run_(*this);
  }
  return disks_.contains(point) ? disks_.at(point) : nullptr;
}

void CallLog::name_callers(std::size_t count) {
  if (count == 0 || count > calls_.size() || !run_) return;
  wanted_ = {count - 1};
  repeated_ = 0;
  wants_callers_ = true;
  run_(*this);
  wants_callers_ = false;
}

CrashedDisk crash_copy(const sim::DiskState& disk, sim::CrashCase lost) {
  CrashedDisk crashed{disk.copy(), std::move(lost), {}};
  crashed.losses = sim::lose_unsynced(crashed.disk, crashed.lost);
  return crashed;
}

std::optional<CrashedDisk> crash_copy_at(const sim::DiskState& disk, std::int64_t number) {
  const std::vector<sim::CrashCase> cases = sim::list_crash_cases(disk);
  if (number >= std::ssize(cases)) return std::nullopt;
  return crash_copy(disk, cases[number]);
}

std::optional<CrashedDisk> crash_at(CallLog& log, const scenarios::CrashPoint& point) {
  const auto disk = log.disk_at(point.calls);
  return disk ? crash_copy_at(*disk, point.disk) : std::nullopt;
}

}  // namespace plumbline::crash
