#include "scenarios/subjects/command/crash_points/call_log.h"

#include <algorithm>
#include <utility>

namespace plumbline::crash {
namespace {

constexpr std::string_view kTemporary = "tmp/";
// Without a copy to make, the size of the disk is measured only at every so many points.
constexpr std::size_t kMeasureEvery = 256;
// A copy also has the history of its unsynced writes, which count_pages() does not see.
constexpr std::size_t kCopiesMax = 256;

std::uint64_t count_pages(const sim::DiskState& disk) {
  std::uint64_t count = disk.names().size() + disk.pending_names().size();
  for (const auto& [path, name] : disk.names()) {
    if (name.is_directory()) continue;
    for (const auto& [number, slot] : name.file->pages()) count += 1 + slot.overwritten.size();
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

CallLog::CallLog(Run run, std::uint64_t pages_max) : run_(std::move(run)), pages_max_(pages_max) {
  run_(*this);
}

bool CallLog::note_call(const sim::FileCall& call, const sim::DiskState& disk, TrueTime at,
                        std::uint64_t acks) {
  if (is_crash_point(call)) {
    note_point(disk, {at, acks, disk.last_change()});
    if (!repeated_) calls_.push_back(call);
    if (wants_callers_ && *repeated_ <= calls_.size() && calls_[*repeated_ - 1].path == call.path)
      calls_[*repeated_ - 1].caller = call.caller;
  }
  return !repeated_ || !wanted_.empty();
}

void CallLog::note_end(const sim::DiskState& disk, TrueTime at, std::uint64_t acks) {
  note_point(disk, {at, acks, disk.last_change()});
}

void CallLog::note_point(const sim::DiskState& disk, Point point) {
  const std::size_t number = repeated_ ? (*repeated_)++ : points_.size();
  bool is_kept = pages_kept_ < pages_max_ && number < kCopiesMax;
  if (repeated_) {
    const bool repeats = number < points_.size() && points_[number].at == point.at &&
                         points_[number].acks == point.acks &&
                         points_[number].last_change == point.last_change;
    if (!repeats) wanted_.clear();
    is_kept = wanted_.erase(number) > 0;
  } else {
    points_.push_back(point);
    const std::uint64_t pages = is_kept || number % kMeasureEvery == 0 ? count_pages(disk) : 0;
    largest_disk_ = std::max(largest_disk_, pages);
    pages_kept_ += pages;
  }
  if (is_kept) disks_[number] = std::make_shared<sim::DiskState>(without_temporary_files(disk));
}

std::shared_ptr<const sim::DiskState> CallLog::disk_at(std::size_t point,
                                                       const std::vector<std::size_t>& next) {
  if (!disks_.contains(point) && point < points_.size() && run_) {
    const std::size_t count =
        std::min<std::size_t>({next.size(), pages_max_ / largest_disk_, kCopiesMax});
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
