#include "scenarios/subjects/command/crash_points/saved_case.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <numeric>
#include <set>

#include "nodes/base/for_terminal.h"
#include "reports/text.h"
#include "scenarios/subjects/command/crash_points/call_text.h"

namespace plumbline::crash {
namespace {

using scenarios::CrashPoint;
using scenarios::SavedCall;

// The old name of a renamed file is often a random one.
std::string saved_path_of(const sim::FileCall& call, const std::string& folder) {
  return for_terminal(shown_path(call.to.empty() ? call.path : call.to, folder));
}

// "write number 3 of $DATA/log"
std::string describe_saved(const SavedCall& call) {
  const char* const word = call.kind == "rename" || call.kind == "link" ? "to" : "of";
  return for_terminal(fmt::format("{} number {} {} {}", call.kind, call.number, word,
                                  call.path.empty() ? "all files" : call.path));
}

// Finds the calls and disks of one saved case. Invariant: `spec.missing` is set at most once.
class CaseFinder {
 public:
  CaseFinder(const PresentProgram& program, scenarios::CrashSpec& spec)
      : program_(program), spec_(spec) {}

  void find_failing_call() {
    std::int64_t calls = *spec_.failing_call;
    if (calls < INT64_MAX) ++calls;
    if (!find_call(*program_.work, "work", spec_.failing, calls)) return;
    spec_.failing_call = calls - 1;
    const sim::FileCall& call = program_.work->calls()[calls - 1];
    if (call.number < 0) give_up(describe_call(call, program_.folder) + " can no longer fail");
  }

  void find_points() {
    std::vector<CrashPoint>& points = spec_.points;
    std::shared_ptr<CallLog> log = program_.work;
    if (points.size() > 1) {
      const auto has_second_point = [&] {
        const std::shared_ptr<CallLog> recovery = program_.recover(points.front());
        return recovery && (!points.back().after ||
                            CallNames(*recovery, program_.folder).find(*points.back().after));
      };
      if (!find_point(*log, "work", points.front(), has_second_point)) return;
      log = program_.recover(points.front());
      if (!log) return;  // the run reports that
    }
    find_point(*log, points.size() > 1 ? "recovery" : "work", points.back(),
               [&] { return program_.fails(points, *log); });
  }

 private:
  void note(const std::string& text) { spec_.moved += (spec_.moved.empty() ? "" : "; ") + text; }
  void give_up(const std::string& text) {
    spec_.missing = text + "; to search again, run: " + program_.search;
  }

  // `calls` counts up to that call, and includes it. A call of an earlier release gets its name.
  bool find_call(const CallLog& log, const char* part, std::optional<SavedCall>& saved,
                 std::int64_t& calls) {
    const std::int64_t all = std::ssize(log.calls());
    const CallNames names(log, program_.folder);
    if (!saved && calls == 0) return true;
    if (!saved && calls <= all) saved = names.name_of_call(calls - 1);
    if (const auto index = saved ? names.find(*saved) : std::nullopt) {
      const auto now = static_cast<std::int64_t>(*index + 1);
      if (now != calls) {
        note(fmt::format("{} is now call {} of the {}, and was call {}", describe_saved(*saved),
                         now, part, calls));
      }
      calls = now;
      return true;
    }
    const std::string instead =
        calls >= 1 && calls <= all
            ? fmt::format("its call {} of {} is now {}", calls, all,
                          describe_call(log.calls()[calls - 1], program_.folder))
            : fmt::format("it has only {}", reports::counted(all, "call"));
    give_up(fmt::format("the {} no longer makes {}: {}", part,
                        saved ? describe_saved(*saved) : fmt::format("call {}", calls), instead));
    return false;
  }

  // `fits` judges the present value of `point`.
  bool find_point(CallLog& log, const char* part, CrashPoint& point,
                  const std::function<bool()>& fits) {
    const CrashPoint saved = point;
    if (!find_call(log, part, point.after, point.calls)) return false;
    const auto disk = log.disk_at(point.calls);
    if (!disk) return true;  // the run reports that
    const std::vector<sim::CrashCase> cases = sim::list_crash_cases(*disk);
    point.disks = std::ssize(cases);
    const bool has_changed = point.calls != saved.calls || point.disks != saved.disks;
    if (!has_changed || !saved.disks || saved.disk == 0) return true;  // disk 0 loses nothing
    std::vector<std::int64_t> order(cases.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, [&](std::int64_t i) { return std::abs(i - saved.disk); });
    std::set<std::uint64_t> tried;
    for (const std::int64_t number : order) {
      point.disk = number;
      if (!tried.insert(sim::hash_files(crash_copy(*disk, cases[number]).disk)).second || !fits())
        continue;
      note(fmt::format("disk {} of that point takes the place of disk {}", number, saved.disk));
      return true;
    }
    point.disk = order.front();
    note(fmt::format("that point has changed, so the replay has tried its {}",
                     reports::counted(tried.size(), "disk")));
    return true;
  }

  const PresentProgram& program_;
  scenarios::CrashSpec& spec_;
};

}  // namespace

CallNames::CallNames(const CallLog& log, std::string folder)
    : log_(log), folder_(std::move(folder)) {
  std::map<std::pair<std::string, std::string>, std::int64_t> same, similar;
  std::int64_t* number = nullptr;
  std::int64_t* among_similar = nullptr;
  for (const sim::FileCall* last = nullptr; const sim::FileCall& call : log.calls()) {
    if (last == nullptr || !has_same_target(call, *last)) {
      const std::string path = saved_path_of(call, folder_);
      number = &same[{name_of(call.kind), path}];
      among_similar = &similar[{name_of(call.kind), pattern_of(path, folder_)}];
    }
    last = &call;
    numbers_.emplace_back(++*number, ++*among_similar);
  }
}

SavedCall CallNames::name_of_call(std::size_t index) const {
  const sim::FileCall& call = log_.calls()[index];
  return {name_of(call.kind), saved_path_of(call, folder_), numbers_[index].first,
          numbers_[index].second};
}

std::optional<std::size_t> CallNames::find(const SavedCall& saved) const {
  const std::string pattern = pattern_of(saved.path, folder_);
  std::optional<std::size_t> similar;
  bool has_path = false;
  for (std::size_t i = 0; i < numbers_.size(); ++i) {
    const SavedCall call = name_of_call(i);
    if (call.kind != saved.kind) continue;
    has_path = has_path || call.path == saved.path;
    if (call.path == saved.path && call.number == saved.number) return i;
    if (call.number_among_similar == saved.number_among_similar &&
        pattern_of(call.path, folder_) == pattern)
      similar = i;
  }
  return has_path ? std::nullopt : similar;
}

void find_saved_case(const PresentProgram& program, scenarios::CrashSpec& spec) {
  spec.moved.clear();
  spec.missing.clear();
  CaseFinder finder(program, spec);
  if (spec.failing_call) {
    finder.find_failing_call();
  } else if (!spec.points.empty()) {
    finder.find_points();
  }
}

}  // namespace plumbline::crash
