#include "scenarios/subjects/command/crash_points/finding.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/subjects/command/crash_points/call_text.h"

namespace plumbline::crash {
namespace {

using Kind = sim::FileCall::Kind;
using reports::with_commas;

constexpr std::size_t kCallsBefore = 40;
constexpr std::size_t kCallsAfter = 6;
constexpr std::size_t kCallsAroundBlamed = 3;

class Words {
 public:
  Words(const CallLog& log, const std::string& folder) : log_(log), folder_(folder) {}

  // Reports count calls from 1.
  std::string call(std::size_t index) const {
    return fmt::format("call {} ({})", with_commas(index + 1),
                       describe_call(log_.calls()[index], folder_));
  }

  std::string lost_change(std::size_t index, std::size_t point) const {
    const sim::FileCall& lost = log_.calls()[index];
    const bool is_of_file = lost.kind == Kind::kResize || lost.kind == Kind::kAttributes;
    const std::string folder(sim::DiskState::parent_of(lost.to.empty() ? lost.path : lost.to));
    const auto saves = [&](const sim::FileCall& one) {
      return one.path == (is_of_file ? lost.path : folder);
    };
    return fmt::format(
        " It has lost {}; an fsync of {} after that call would have saved it{}.",
        call_before(index, point),
        is_of_file ? shown_path(lost.path, folder_) : "the folder " + shown_path(folder, folder_),
        late_sync(point, saves));
  }

  std::string lost_write(std::size_t index, std::size_t point,
                         const std::optional<sim::Losses::Bytes>& bytes) const {
    const sim::FileCall& lost = log_.calls()[index];
    const std::string range =
        bytes ? fmt::format("bytes {} to {} of {}, from ", with_commas(bytes->from),
                            with_commas(bytes->to - 1), shown_path(bytes->path, folder_))
              : "";
    if (is_synced_at_once(index, point)) {
      if (const auto first = first_unsynced_write(lost.file, point); first + 1 < point) {
        return fmt::format(
            " It has lost a part of the writes to {} from {} on. The program syncs that file next, "
            "but until then they reach the disk in any order. If one relies on another, sync "
            "between them; otherwise the recovery has to cope with a torn write.",
            shown_path(lost.path, folder_), call(first));
      }
      return fmt::format(
          " It has lost {}{}. The program syncs that file next, so no sync is missing: the "
          "recovery has to cope with a torn write.",
          range, call_before(index, point));
    }
    return fmt::format(
        " It has lost {}{}; an {} of {} after that call would have saved {}{}.", range,
        call_before(index, point), lost.is_mapped ? "msync" : "fsync",
        shown_path(lost.path, folder_), bytes ? "them" : "it",
        late_sync(point, [&](const sim::FileCall& one) { return one.file == lost.file; }));
  }

  std::string not_atomic(std::size_t index, std::size_t point) const {
    return fmt::format(
        " No sync would help: since {}, the disk is wrong even if it loses nothing, as after a "
        "kill.",
        call_before(index, point));
  }

  std::string stack(std::size_t index) const {
    std::string frames = log_.calls()[index].caller;
    for (std::size_t at = 0; (at = frames.find(" < ", at)) != std::string::npos;)
      frames.replace(at, 3, "\n  ");
    return frames.empty() ? "" : call(index) + " comes from\n  " + frames + "\n";
  }

  // The calls near `point`, and those near the blamed ones.
  std::string json(std::size_t point, const std::set<std::size_t>& blamed, const char* blame,
                   bool lost_power) const {
    std::set<std::size_t> shown;
    const auto show = [&](std::size_t at, std::size_t before, std::size_t after) {
      for (std::size_t i = at - std::min(at, before); i < at + after; ++i) shown.insert(i);
    };
    show(point, kCallsBefore, kCallsAfter);
    for (const std::size_t one : blamed) show(one, kCallsAroundBlamed, kCallsAroundBlamed + 1);
    reports::Json calls = reports::Json::array();
    for (const std::size_t i : shown) {
      if (i >= log_.calls().size()) break;
      const sim::FileCall& one = log_.calls()[i];
      calls.push_back({{"number", i + 1},
                       {"kind", name_of(one.kind)},
                       {"path", shown_path(one.path, folder_)},
                       {"to", shown_path(one.to, folder_)},
                       {"text", describe_call(one, folder_)},
                       {"at_ns", log_.points()[i].at.ns},
                       {"is_acknowledged", log_.points()[i + 1].acks > log_.points()[i].acks},
                       {"blame", blamed.contains(i) ? blame : ""}});
    }
    return reports::dumped({{"format", 1},
                            {"calls_in_all", log_.calls().size()},
                            {"after_call", point},
                            {"lost_power", lost_power},
                            {"calls", calls}},
                           1) +
           "\n";
  }

 private:
  std::string call_before(std::size_t index, std::size_t point) const {
    return index + 1 == point ? "that call" : call(index);
  }

  // Between the write and the sync of its file, the program only goes on writing that file.
  bool is_synced_at_once(std::size_t write, std::size_t point) const {
    const std::vector<sim::FileCall>& calls = log_.calls();
    std::size_t next = write;
    while (next < calls.size() && calls[next].kind == Kind::kWrite &&
           calls[next].file == calls[write].file)
      ++next;
    return next >= point && next < calls.size() && calls[next].kind == Kind::kSync &&
           calls[next].file == calls[write].file &&
           log_.points()[point].acks == log_.points()[write].acks;
  }

  std::size_t first_unsynced_write(std::uint64_t file, std::size_t point) const {
    std::size_t first = point;
    for (std::size_t i = point; i-- > 0;) {
      const sim::FileCall& one = log_.calls()[i];
      if (one.kind == Kind::kSyncAll || (one.kind == Kind::kSync && one.file == file)) break;
      if (one.kind == Kind::kWrite && one.file == file) first = i;
    }
    return first;
  }

  std::string late_sync(std::size_t point,
                        const std::function<bool(const sim::FileCall&)>& saves) const {
    for (std::size_t i = point; i < log_.calls().size(); ++i) {
      const sim::FileCall& one = log_.calls()[i];
      if ((one.kind != Kind::kSync && one.kind != Kind::kSyncFolder) || !saves(one)) continue;
      return "; the program's next one is call " + with_commas(i + 1);
    }
    return "";
  }

  const CallLog& log_;
  const std::string& folder_;
};

const char* describe_failure(sim::CallFailure::Kind failure) {
  using enum sim::CallFailure::Kind;
  switch (failure) {
    case kWriteError: return "failed with EIO";
    case kNoSpace: return "found the disk full: it stored what fitted, and ENOSPC followed once";
    case kSyncLosesAll: return "failed with EIO, and has written nothing";
    case kSyncLosesFirstPage: return "failed with EIO, and has not written its first page";
    case kSyncLosesLastPage: return "failed with EIO, and has not written its last page";
  }
  return "";
}

const char* describe(Afterwards afterwards) {
  switch (afterwards) {
    case Afterwards::kRestart: return "the check found what was on the disk";
    case Afterwards::kRestartFromCache:
      return "the check still found the unwritten pages in the cache";
    case Afterwards::kLossOfPower: return "the power was lost at its end";
    case Afterwards::kLossAfterRecovery:
      return "the power was lost after a recovery that had found the unwritten pages in the cache";
  }
  return "";
}

}  // namespace

std::string name_of_cause(const CallLog& log, const Cause& cause, bool is_recovery,
                          const std::string& folder) {
  const std::string start = is_recovery ? "in-recovery/" : "";
  if (cause.unsafe_since)
    return start + "not-atomic-after-" + pattern_of(log.calls()[*cause.unsafe_since], folder);
  const std::optional<std::size_t> lost = cause.lost_write ? cause.lost_write : cause.lost_change;
  return start +
         (lost ? "lost-" + pattern_of(log.calls()[*lost], folder) : "acknowledged-before-any-call");
}

std::string name_of_failed_call(const sim::FileCall& call, const std::string& folder) {
  return "failed-" + pattern_of(call, folder);
}

Finding explain_power_loss(CallLog& log, std::size_t point, const CrashedDisk& crashed,
                           const IsWrong& is_wrong, const IsKnown& is_known, bool is_recovery,
                           const std::string& folder) {
  const Cause cause = find_cause(log, point, crashed, is_wrong, [&](const Cause& one) {
    const std::string name = name_of_cause(log, one, is_recovery, folder);
    return is_known(name) ? name : "";
  });
  const Words words(log, folder);
  Finding found{
      name_of_cause(log, cause, is_recovery, folder),
      is_recovery ? "after a second loss of power, in the recovery, " : "after a loss of power "};
  found.sentence +=
      point == 0 ? "before the first call." : "that follows " + words.call(point - 1) + ".";
  const std::set<std::size_t> blamed = cause.calls();
  if (!blamed.empty() && !is_known(found.cause)) log.name_callers(*blamed.rbegin() + 1);
  if (cause.unsafe_since) found.sentence += words.not_atomic(*cause.unsafe_since, point);
  if (cause.lost_write)
    found.sentence += words.lost_write(*cause.lost_write, point, cause.lost_bytes);
  if (cause.lost_change) found.sentence += words.lost_change(*cause.lost_change, point);
  for (const std::size_t one : blamed) found.callers += words.stack(one);
  found.blamed = cause;
  found.json = words.json(point, blamed, cause.unsafe_since ? "not atomic" : "lost", true);
  return found;
}

Finding explain_failed_call(const CallLog& log, std::size_t index, sim::CallFailure::Kind failure,
                            Afterwards afterwards, const std::string& folder) {
  const Words words(log, folder);
  const bool lost_power = afterwards == Afterwards::kLossOfPower;
  return {name_of_failed_call(log.calls()[index], folder),
          fmt::format("after {} has {}. The work then made {}, and {}.", words.call(index),
                      describe_failure(failure),
                      reports::counted(log.calls().size() - index - 1, "further call"),
                      describe(afterwards)),
          words.json(log.calls().size(), {index}, "failed", lost_power), words.stack(index)};
}

}  // namespace plumbline::crash
