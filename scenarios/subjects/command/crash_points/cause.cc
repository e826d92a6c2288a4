#include "scenarios/subjects/command/crash_points/cause.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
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

std::vector<std::uint64_t> lost_changes(const sim::DiskState& disk, const CrashCase& lost) {
  if (lost.changes_from == UINT64_MAX) return {};
  std::vector<std::uint64_t> numbers = disk.journal()->pending_numbers(disk);
  std::erase_if(numbers,
                [&](auto one) { return one < lost.changes_from || one >= lost.changes_to; });
  return numbers;
}

// From the first lost byte of each file to its last one, by Inode::id().
std::map<std::uint64_t, sim::Losses::Bytes> lost_ranges(const sim::DiskState& disk,
                                                        const sim::Losses& losses) {
  std::map<std::uint64_t, sim::Losses::Bytes> ranges;
  for (const sim::Losses::Bytes& bytes : losses.bytes)
    ranges.try_emplace(disk.names().at(bytes.path).file->id(), bytes).first->second.to = bytes.to;
  return ranges;
}

// The last call before `point` that has changed those bytes, or otherwise the file.
std::optional<std::size_t> call_of_bytes(const CallLog& log, std::size_t point, std::uint64_t file,
                                         const std::optional<sim::Losses::Bytes>& bytes) {
  std::optional<std::size_t> last;
  for (std::size_t i = point; i-- > 0;) {
    const sim::FileCall& call = log.calls()[i];
    if (call.file != file || call.kind == sim::FileCall::Kind::kSync) continue;
    // A change of the size leaves the bytes before that size as they are.
    const bool is_resize = call.kind == sim::FileCall::Kind::kResize;
    const std::uint64_t from = is_resize ? call.size : call.offset;
    const std::uint64_t to = is_resize ? UINT64_MAX : call.offset + call.size;
    if (call.is_mapped || (bytes && from < bytes->to && to > bytes->from)) return i;
    if (!last) last = i;
  }
  return last;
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
// Each test of a new disk runs the user's check, which is why the searches bisect. Before all that,
// find_known() tries the causes that have been reported, which mostly takes no test at all.
class Search {
 public:
  Search(CallLog& log, std::size_t point, const IsWrong& is_wrong)
      : log_(log), point_(point), disk_(log.disk_at(point)), is_wrong_(is_wrong) {}

  Cause run(const CrashedDisk& crashed, const NameIfKnown& name_if_known) {
    wrong_hash_ = sim::hash_files(crashed.disk);
    if (const std::optional<Cause> known = find_known(crashed, name_if_known)) return *known;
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

  std::optional<Cause> find_known(const CrashedDisk& crashed, const NameIfKnown& name_if_known) {
    // Such a disk shows a step that is not atomic, whatever it has lost.
    if (log_.find_twin(wrong_hash_, point_)) return std::nullopt;
    std::map<std::string, Suspect> known;  // each with all its files
    for (const Suspect& one : list_suspects(log_, point_, *disk_, crashed)) {
      const auto [first, is_new] = known.try_emplace(name_if_known(one.cause), one);
      if (!is_new)
        std::ranges::copy(one.alone.files, std::back_inserter(first->second.alone.files));
    }
    known.erase("");
    for (const auto& [name, suspect] : known) {
      if (is_wrong(suspect.alone)) return suspect.cause;
    }
    return std::nullopt;
  }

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
    for (const auto& [id, bytes] : lost_ranges(*disk_, crashed.losses)) files.push_back({id});
    return files;
  }

  // The last change whose loss is needed. A sync after it saves the earlier ones too.
  void blame_change(CrashCase& lost, Cause& cause) {
    const std::vector<std::uint64_t> numbers = lost_changes(*disk_, lost);
    const auto loses_last = [&](std::size_t count) {
      return is_wrong({numbers[numbers.size() - count], lost.changes_to, lost.files});
    };
    lost.changes_from = numbers[numbers.size() - bisect(0, numbers.size(), loses_last)];
    cause.lost_change = call_of_change(log_, lost.changes_from);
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
    const auto ranges = lost_ranges(*disk_, crash_copy(*disk_, lost).losses);
    if (ranges.contains(file)) cause.lost_bytes = ranges.at(file);
    cause.lost_write = call_of_bytes(log_, point_, file, cause.lost_bytes);
  }

  CallLog& log_;
  const std::size_t point_;
  const std::shared_ptr<const sim::DiskState> disk_;
  const IsWrong& is_wrong_;
  std::uint64_t wrong_hash_ = 0;  // of the disk that has failed
};

}  // namespace

std::set<std::size_t> Cause::calls() const {
  std::set<std::size_t> all;
  for (const auto& one : {unsafe_since, lost_change, lost_write}) {
    if (one) all.insert(*one);
  }
  return all;
}

std::optional<std::size_t> call_of_change(const CallLog& log, std::uint64_t number) {
  const auto after =
      std::ranges::lower_bound(log.points(), number, {}, &CallLog::Point::last_change);
  if (after == log.points().begin()) return std::nullopt;
  return after - log.points().begin() - 1;
}

std::vector<Suspect> list_suspects(const CallLog& log, std::size_t point,
                                   const sim::DiskState& disk, const CrashedDisk& crashed) {
  const CrashCase& lost = crashed.lost;
  std::set<std::uint64_t> left;
  for (const auto& file : crashed.disk.files()) left.insert(file->id());
  std::vector<Suspect> suspects;
  for (const auto& [file, bytes] : lost_ranges(disk, crashed.losses)) {
    const auto write = left.contains(file) ? call_of_bytes(log, point, file, bytes) : std::nullopt;
    if (!write) continue;
    const auto own = std::ranges::find(lost.files, file, &CrashCase::Bytes::file);
    suspects.push_back({{.lost_write = write, .lost_bytes = bytes},
                        {.files = {own != lost.files.end() ? *own : CrashCase::Bytes{file}}}});
  }
  for (const std::uint64_t number : lost_changes(disk, lost)) {
    if (const auto call = call_of_change(log, number); call && *call < point)
      suspects.push_back({{.lost_change = call}, {number, lost.changes_to}});
  }
  return suspects;
}

Cause find_cause(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                 const IsWrong& is_wrong, const NameIfKnown& name_if_known) {
  if (point == 0) return {};
  return Search(log, point, is_wrong).run(crashed, name_if_known);
}

}  // namespace plumbline::crash
