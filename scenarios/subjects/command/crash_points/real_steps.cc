#include "scenarios/subjects/command/crash_points/real_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/subjects/command/crash_points/call_text.h"
#include "scenarios/subjects/command/crash_points/real_calls.h"
#include "sim/disk/journal.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::crash {
namespace {

constexpr const char* kWholeWork = "  run_whole_work\n  sync_everything\n  cut_power\n  check\n";

// The lines of one trial.
class StepList {
 public:
  StepList(const CallLog& log, const std::string& folder)
      : log_(log), calls_(log.calls(), folder), folder_(folder) {}

  void add(const std::string& line) { lines_ += "  " + line + "\n"; }

  // Does nothing if the work has made that call.
  void run_until(std::optional<std::size_t> index) {
    if (!index || *index < made_) return;
    trace(calls_.system_calls(*index));
    add(fmt::format("# call {}: {}", *index + 1,
                    reports::plain(describe_call(log_.calls()[*index], folder_))));
    add("run_until " + calls_.arguments_until(made_, *index));
    made_ = *index + 1;
  }

  void end_work_at(std::size_t point, std::string_view printed) {
    if (point == log_.calls().size())
      return add(traced_.empty() ? "run_whole_work" : "finish_work");
    run_until(calls_.last_visible(point));
    const auto count_lines = [&](std::size_t at) {
      return reports::lines_of(printed.substr(0, log_.points()[at].acks)).size();
    };
    // A real thread may also print later than the simulated one has.
    if (count_lines(point) > 0 || traced_.empty()) {
      trace("write,writev");
      add(fmt::format("run_until_printed {}", count_lines(point)));
    }
    add("kill_work");
  }

  std::string finish() const {
    if (traced_.empty()) return lines_ + "  check\n";
    return fmt::format("  start_work {}\n{}  check\n", fmt::join(traced_, ","), lines_);
  }

 private:
  void trace(const std::string& names) { traced_.merge(inputs::words_in(names, "_")); }

  const CallLog& log_;
  const RealCalls calls_;
  const std::string& folder_;
  std::set<std::string> traced_;  // system calls
  std::string lines_;
  std::size_t made_ = 0;  // calls
};

// The files that have a name and unsynced bytes at a point, and what a case keeps of those.
class UnsyncedFiles {
 public:
  UnsyncedFiles(const CallLog& log, std::size_t point, const sim::DiskState& disk,
                const sim::CrashCase& lost, const std::string& folder)
      : lost_(lost), folder_(folder) {
    for (std::size_t i = 0; i < point; ++i) {
      const sim::FileCall& call = log.calls()[i];
      if (call.kind == sim::FileCall::Kind::kSyncAll) writes_.clear();
      if (call.kind == sim::FileCall::Kind::kSync && !call.is_of_range) writes_.erase(call.file);
      if (call.kind == sim::FileCall::Kind::kWrite) writes_[call.file].push_back(i);
    }
    for (const auto& [path, name] : disk.names()) {
      if (name.file && writes_.contains(name.file->id())) paths_[name.file->id()].insert(path);
    }
    std::erase_if(writes_, [&](const auto& one) { return !paths_.contains(one.first); });
    for (const auto& [file, indexes] : writes_) {
      for (const std::size_t i : indexes) paths_[file].insert(log.calls()[i].path);
    }
    for (const sim::CrashCase::Bytes& loss : lost.files) writes_.erase(loss.file);
  }

  // The last of the writes before `end` that the case keeps.
  std::optional<std::size_t> last_kept_write(std::size_t end) const {
    std::optional<std::size_t> last;
    for (const auto& [file, indexes] : writes_) {
      const auto after = std::ranges::lower_bound(indexes, end);
      if (after != indexes.begin()) last = std::max(last, {after[-1]});
    }
    return last;
  }

  void write_back(StepList& steps) const {
    std::set<std::string> globs;
    for (const sim::CrashCase::Bytes& loss : lost_.files) {
      for (const std::string& glob : globs_of(loss.file)) {
        globs.insert(glob);
        if (loss.from > 0) steps.add(fmt::format("write_back \"{}\" 0 {}", glob, loss.from));
        if (loss.to != UINT64_MAX) steps.add(fmt::format("write_back \"{}\" {} 0", glob, loss.to));
      }
    }
    if (!last_kept_write(SIZE_MAX)) return;
    steps.add(globs.empty() ? "write_back \"*\" 0 0"
                            : fmt::format("write_back_all_but \"{}\"", fmt::join(globs, "|")));
  }

 private:
  // A file has its exact name if its pattern also fits one that keeps its bytes.
  std::set<std::string> globs_of(std::uint64_t file) const {
    std::set<std::string> globs;
    if (!paths_.contains(file)) return globs;
    for (const std::string& path : paths_.at(file)) {
      const auto fits = [&, glob = glob_of(path, folder_)](const std::string& other) {
        return matches(glob, other, folder_);
      };
      const bool is_exact = std::ranges::any_of(writes_, [&](const auto& kept) {
        return std::ranges::any_of(paths_.at(kept.first), fits);
      });
      globs.insert(glob_of(path, folder_, is_exact));
    }
    return globs;
  }

  const sim::CrashCase& lost_;
  const std::string& folder_;
  // By Inode::id(). Only the files that keep their bytes have writes, which are indexes of calls.
  std::map<std::uint64_t, std::vector<std::size_t>> writes_;
  std::map<std::uint64_t, std::set<std::string>> paths_;
};

// The last unsynced call whose effect survives, and precedes the first lost change.
std::optional<std::size_t> last_committed_call(const CallLog& log, const sim::DiskState& disk,
                                               const sim::CrashCase& lost,
                                               const UnsyncedFiles& files) {
  const std::size_t first_lost = call_of_change(log, lost.changes_from).value_or(0);
  std::optional<std::size_t> last = files.last_kept_write(first_lost);
  for (const std::uint64_t number : disk.journal()->pending_numbers(disk)) {
    const std::optional<std::size_t> call = call_of_change(log, number);
    if (call < first_lost) last = std::max(last, call);
  }
  return last;
}

std::string obstacle_of(const sim::CrashCase& lost) {
  if (lost.changes_to != UINT64_MAX)
    return "needs a file system that keeps a later change of names and loses an earlier one, "
           "which ext4 and XFS never do";
  const auto is_within_page = [](std::uint64_t at) {
    return at != UINT64_MAX && at % sim::kPageBytes != 0;
  };
  for (const sim::CrashCase::Bytes& loss : lost.files) {
    if (is_within_page(loss.from) || is_within_page(loss.to))
      return "needs a device that tears a page of 4 KiB, which a loop device never does";
  }
  return "";
}

std::string steps_without_loss(const CallLog& log, std::size_t point, std::string_view printed,
                               const std::string& folder) {
  StepList steps(log, folder);
  steps.end_work_at(point, printed);
  steps.add("sync_everything");
  steps.add("cut_power");
  return steps.finish();
}

std::string steps_with_loss(const CallLog& log, std::size_t point, const sim::DiskState& disk,
                            const sim::CrashCase& lost, std::string_view printed,
                            const std::string& folder) {
  const UnsyncedFiles files(log, point, disk, lost, folder);
  const bool keeps_changes = lost.changes_from == UINT64_MAX;
  StepList steps(log, folder);
  if (const auto last =
          keeps_changes ? std::nullopt : last_committed_call(log, disk, lost, files)) {
    steps.run_until(RealCalls(log.calls(), folder).last_visible(*last + 1));
    files.write_back(steps);
    steps.add("commit_journal");
  }
  steps.end_work_at(point, printed);
  files.write_back(steps);
  if (keeps_changes) steps.add("commit_journal");
  steps.add("cut_power");
  return steps.finish();
}

const char* steps_of(Afterwards afterwards) {
  switch (afterwards) {
    case Afterwards::kRestart: return "remount";
    case Afterwards::kRestartFromCache:
      return "# The check finds the unwritten pages in the cache.";
    case Afterwards::kLossOfPower: return "cut_power";
    case Afterwards::kLossAfterRecovery: return "check\n  cut_power";
  }
  return "";
}

}  // namespace

RealSteps steps_of_power_loss(CallLog& log, std::size_t point, const sim::CrashCase& lost,
                              const Cause& cause, std::string_view printed,
                              const std::string& folder) {
  const RealCalls calls(log.calls(), folder);
  const std::set<std::size_t> blamed = cause.calls();
  if (cause.unsafe_since) point = *cause.unsafe_since + 1;
  // The work can only be stopped at a later call, or when it prints.
  if (!blamed.empty() && point < log.calls().size() &&
      calls.last_visible(point) < *blamed.rbegin() &&
      log.points()[point].acks == log.points()[*blamed.rbegin()].acks &&
      !log.calls()[*blamed.rbegin()].is_of_range) {
    return {"needs a crash just after " + describe_call(log.calls()[*blamed.rbegin()], folder) +
            ", where the script cannot stop the work"};
  }
  const std::string end = "      +++ loss of power +++\n";
  const std::string without_loss = steps_without_loss(log, point, printed, folder);
  if (cause.unsafe_since)
    return {"", without_loss, kWholeWork, calls.list(point, blamed, "  <- not atomic") + end};
  if (const std::string obstacle = obstacle_of(lost); !obstacle.empty()) return {obstacle};
  const std::shared_ptr<const sim::DiskState> disk = log.disk_at(point);
  if (!disk) return {"comes from a work that does not repeat"};
  return {"", steps_with_loss(log, point, *disk, lost, printed, folder), without_loss,
          calls.list(point, blamed, "  <- not synced, and lost") + end};
}

RealSteps steps_of_failed_call(const CallLog& log, std::size_t index,
                               sim::CallFailure::Kind failure, Afterwards afterwards,
                               const std::string& folder) {
  if (sim::CallFailure{failure}.is_of_write())
    return {"needs a write that fails at once, but the script can only let a sync fail"};
  if (failure != sim::CallFailure::Kind::kSyncLosesAll)
    return {"needs a sync that writes some of its pages, but the script's device rejects all"};
  const RealCalls calls(log.calls(), folder);
  const std::size_t failing = calls.last_visible(index + 1).value_or(0);
  const auto steps_with = [&](bool has_error) {
    StepList steps(log, folder);
    steps.run_until(calls.last_visible(failing));
    if (has_error) steps.add("reject_writes");
    steps.run_until(failing);
    if (has_error) steps.add("accept_writes");
    steps.add("finish_work");
    steps.add(steps_of(afterwards));
    return steps.finish();
  };
  return {"", steps_with(true), steps_with(false),
          calls.list(log.calls().size(), {index}, " = -1 EIO (Input/output error)")};
}

std::string to_json(const RealSteps& steps) {
  return reports::dumped({{"format", 1},
                          {"obstacle", steps.obstacle},
                          {"failure", steps.failure},
                          {"control", steps.control},
                          {"calls", steps.calls}},
                         1) +
         "\n";
}

RealSteps parse_steps(const std::string& json) {
  const reports::Json steps = reports::parsed(json);
  return {reports::text_in(steps, "obstacle"), reports::text_in(steps, "failure"),
          reports::text_in(steps, "control"), reports::text_in(steps, "calls")};
}

}  // namespace plumbline::crash
