#include "scenarios/subjects/command/crash_points/cause.h"

#include <algorithm>
#include <vector>

#include "sim/disk/journal.h"

namespace plumbline::crash {
namespace {

using sim::CrashCase;

// The least number up to `high` for which `holds`. REQUIRES: it holds for `high`, not for `low`.
std::size_t bisect(std::size_t low, std::size_t high,
                   const std::function<bool(std::size_t)>& holds) {
  while (low + 1 < high) {
    const std::size_t middle = low + (high - low) / 2;
    (holds(middle) ? high : low) = middle;
  }
  return high;
}

// Finds the call to blame for a wrong disk. It tests disks that lose less, or that are earlier:
//
// 1. If the disk is wrong without any loss, no sync would help. find_first_wrong_point() goes back
//    to the call that has made it wrong.
// 2. Otherwise drop_needless_losses() keeps only the lost changes of the journal, or only the lost
//    bytes, if the disk then stays wrong.
// 3. blame_change() bisects the lost changes, and blame_write() the files with lost bytes.
// 4. If the disk was wrong just before the blamed write, the search goes back from there as in 1.
//
// Each test of a new disk runs the user's check, which is why the searches bisect.
class Search {
 public:
  Search(CallLog& log, std::size_t point, const IsWrong& is_wrong)
      : log_(log), point_(point), disk_(log.disk_at(point)), is_wrong_(is_wrong) {}

  Cause run(const CrashedDisk& crashed) {
    wrong_hash_ = sim::hash_files(crashed.disk);
    if (is_wrong({})) return {.unsafe_since = find_first_wrong_point(point_) - 1};
    CrashCase lost = drop_needless_losses(crashed);
    Cause cause;
    if (loses_changes(lost)) blame_change(lost, cause);
    if (!lost.files.empty()) blame_write(lost, cause);
    // A write that only completes a step, as after O_TRUNC, is too late even if a sync follows.
    const std::size_t write = cause.lost_write.value_or(0);
    if (log_.points()[write].acks == log_.points()[point_].acks && is_wrong_at(write))
      return {.unsafe_since = find_first_wrong_point(write) - 1};
    return cause;
  }

 private:
  static bool loses_changes(const CrashCase& lost) { return lost.changes_from != UINT64_MAX; }

  CrashCase drop_needless_losses(const CrashedDisk& crashed) {
    CrashCase lost = crashed.lost;
    if (!loses_changes(lost)) return lost;
    // With a change, the later sizes of files are lost too. Those files may be the true cause.
    CrashCase bytes_only{.files = lost.files.empty() ? files_in(crashed) : lost.files};
    if (!bytes_only.files.empty() && is_wrong(bytes_only)) return bytes_only;
    if (is_wrong({lost.changes_from, lost.changes_to})) lost.files.clear();
    return lost;
  }

  // Whether the disk of the crash point is wrong after these losses.
  bool is_wrong(const CrashCase& lost) {
    const CrashedDisk crashed = crash_copy(*disk_, lost);
    return sim::hash_files(crashed.disk) == wrong_hash_ ||
           (is_wrong_ && is_wrong_(crashed.disk, point_));
  }

  // Whether the disk of an earlier point is wrong although it has lost nothing.
  // The disk before the first call is right: that is the preflight, or the case of this recovery.
  bool is_wrong_at(std::size_t point) {
    std::vector<std::size_t> next;
    for (std::size_t before = point; before-- > 0 && next.size() < 64;) next.push_back(before);
    const auto disk = is_wrong_ && point > 0 ? log_.disk_at(point, next) : nullptr;
    return disk && is_wrong_(crash_copy(*disk, {}).disk, point);
  }

  // Goes back in growing steps until a disk is right, and bisects the last step.
  std::size_t find_first_wrong_point(std::size_t wrong) {
    std::size_t step = 1;
    for (; step < wrong && is_wrong_at(wrong - step); step += step / 2 + 1) wrong -= step;
    return bisect(wrong - std::min(step, wrong), wrong,
                  std::bind_front(&Search::is_wrong_at, this));
  }

  std::vector<CrashCase::Bytes> files_in(const CrashedDisk& crashed) const {
    std::vector<CrashCase::Bytes> files;
    for (const auto& [path, from, to] : crashed.losses.bytes) {
      const std::uint64_t id = disk_->names().at(path).file->id();
      if (files.empty() || files.back().file != id) files.push_back({id});
    }
    return files;
  }

  // The last change whose loss is needed. A sync after it saves the earlier ones too.
  void blame_change(CrashCase& lost, Cause& cause) {
    std::vector<std::uint64_t> numbers = disk_->journal()->pending_numbers(*disk_);
    std::erase_if(numbers,
                  [&](auto one) { return one < lost.changes_from || one >= lost.changes_to; });
    const auto loses_last = [&](std::size_t count) {
      return is_wrong({numbers[numbers.size() - count], lost.changes_to, lost.files});
    };
    lost.changes_from = numbers[numbers.size() - bisect(0, numbers.size(), loses_last)];
    const auto after = std::ranges::lower_bound(log_.points(), lost.changes_from, {},
                                                &CallLog::Point::last_change);
    if (after != log_.points().begin()) cause.lost_change = after - log_.points().begin() - 1;
  }

  // Finds the first file whose loss is needed, and then the call that has written its lost bytes.
  void blame_write(CrashCase lost, Cause& cause) {
    const auto loses_first = [&](std::size_t count) {
      CrashCase fewer = lost;
      fewer.files.resize(count);
      return is_wrong(fewer);
    };
    lost.files.resize(bisect(0, lost.files.size(), loses_first));
    const std::uint64_t file = lost.files.back().file;
    for (const sim::Losses::Bytes& bytes : crash_copy(*disk_, lost).losses.bytes) {
      if (disk_->names().at(bytes.path).file->id() != file) continue;
      cause.lost_bytes = cause.lost_bytes.value_or(bytes);
      cause.lost_bytes->to = bytes.to;
    }
    // The last call that has changed those bytes, or otherwise the file.
    for (std::size_t i = point_; i-- > 0;) {
      const sim::FileCall& call = log_.calls()[i];
      if (call.file != file || call.kind == sim::FileCall::Kind::kSync) continue;
      // A change of the size leaves the bytes before that size as they are.
      const bool is_resize = call.kind == sim::FileCall::Kind::kResize;
      const std::uint64_t from = is_resize ? call.size : call.offset;
      const std::uint64_t to = is_resize ? UINT64_MAX : call.offset + call.size;
      const bool overlaps = call.is_mapped || (cause.lost_bytes && from < cause.lost_bytes->to &&
                                               to > cause.lost_bytes->from);
      if (overlaps || !cause.lost_write) cause.lost_write = i;
      if (overlaps) return;
    }
  }

  CallLog& log_;
  const std::size_t point_;
  const std::shared_ptr<const sim::DiskState> disk_;
  const IsWrong& is_wrong_;
  std::uint64_t wrong_hash_ = 0;  // of the disk that has failed
};

}  // namespace

Cause find_cause(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                 const IsWrong& is_wrong) {
  if (point == 0) return {};
  return Search(log, point, is_wrong).run(crashed);
}

}  // namespace plumbline::crash
