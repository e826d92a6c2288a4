#include "scenarios/explain/race.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/parse_number.h"
#include "reports/json_fields.h"
#include "reports/run/trace_reader.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/explain/shrink.h"
#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/common/failures/inspectable.h"
#include "sim/linux/debug/frames/readable.h"
#include "sim/linux/protocol/note_encoding.h"
#include "sim/linux/protocol/race_notes.h"

namespace plumbline::scenarios {
namespace {

using supervisor::RaceAnswer;
using supervisor::RaceEvent;
using supervisor::RaceQuestion;

constexpr std::size_t kRaceFramesMax = 12;

// The keys of their overrides, in the order of time.
std::vector<std::string> keys_of_preemptions(const RunFile& run, const RunOutcome& outcome) {
  const auto fault = std::ranges::find(run.scenario.faults, FaultKind::kPreempt, &Fault::kind);
  if (fault == run.scenario.faults.end() || !outcome.meetings.contains(fault->id)) return {};
  return outcome.meetings.at(fault->id).picks;
}

std::string text_of_event(const RaceEvent& one) {
  const std::string memory =
      one.memory.starts_with("0x") ? "the memory at " + one.memory : "`" + one.memory + "`";
  switch (one.kind) {
    case RaceEvent::kPreempted: return "is preempted at";
    case RaceEvent::kWrites: return "writes " + memory + " at";
    case RaceEvent::kUses: return "uses " + memory + " at";
    case RaceEvent::kGoesOn: return "goes on, and uses the same at";
    case RaceEvent::kCalls: return "runs meanwhile, and is last seen at";
    case RaceEvent::kBlocked: return "waits for a mutex of the other thread at";
  }
  std::unreachable();
}

bool is_hit(const RaceEvent& one) {
  return one.kind == RaceEvent::kWrites || one.kind == RaceEvent::kUses;
}

// The preemption, and the best evidence of another thread: memory that both threads have used, a
// mutex for which it waits, or else its last system call.
std::vector<RaceEvent> choose_events(std::vector<RaceEvent> all, bool has_gone_on) {
  const auto rank = [&](const RaceEvent& one) {
    const bool is_used_again = std::ranges::any_of(all, [&](const RaceEvent& later) {
      return later.kind == RaceEvent::kGoesOn && later.watch == one.watch;
    });
    if (is_hit(one) && (is_used_again || !has_gone_on)) return std::pair(0, one.watch);
    return std::pair(one.kind == RaceEvent::kBlocked ? 1
                     : one.kind == RaceEvent::kCalls ? 2
                                                     : 3,
                     0);
  };
  const RaceEvent best = std::ranges::min(all, {}, rank);
  const int evidence = rank(best).first;
  std::erase_if(all, [&](const RaceEvent& one) {
    if (one.kind == RaceEvent::kGoesOn) return evidence != 0 || one.watch != best.watch;
    return one.kind != RaceEvent::kPreempted && (one.moment != best.moment || evidence == 3) &&
           (one.kind != RaceEvent::kBlocked || one.thread != best.thread);
  });
  return all;
}

class RaceSearch {
 public:
  RaceSearch(const Systems& systems, RunFile run, std::string folder,
             const std::function<bool()>& interrupted)
      : systems_(systems),
        run_(std::move(run)),
        folder_(std::move(folder)),
        interrupted_(interrupted),
        race_{.trace_hash = run_.trace_hash} {}

  // Whether the run fails, and only with its last preemption.
  bool find_preemption() {
    Recording recording = complete_recording(systems_, run_, folder_);
    recording.request.trace.keep = sim::TraceMemory::Keep::kLast;
    const Result<RunOutcome> outcome = record_run(recording);
    const auto trace = reports::read_trace(folder_ + "/trace.bin");
    if (!outcome || !outcome->failed() || !trace) return false;
    outcome_ = *outcome;
    const std::vector<std::string> keys = keys_of_preemptions(run_, outcome_);
    const auto records = trace.value().records | std::views::reverse;
    const auto record = std::ranges::find_if(records, [&](const reports::TraceRecord& one) {
      return trace.value().name_of(one) == "moment.preempted";
    });
    if (keys.empty() || record == records.end()) return false;
    const std::string& key = keys.back();
    question_ = {parse_number<std::uint32_t>(key.substr(key.rfind('/') + 1)).value(),
                 static_cast<int>(record->numbers[0])};
    race_.preemption = {record->time_ns, record->event, record->node,
                        trace.value().node_name(record->node)};
    RunFile without = run_;
    without.overrides.push_back({key, 0});
    const RunOutcome other = run(variant_job(systems_, without, outcome_));
    return !other.verdict.empty() && !other.fails_like(outcome_);
  }

  void end_preemptions_early() {
    const ShrinkEnd end =
        Shrinker(systems_, run_, {.interrupted = interrupted_, .only_ends_preemptions = true})
            .shrink([](std::uint64_t, const ShrinkSize&) {});
    run_ = end.smallest;
  }

  std::optional<reports::Race> observe() {
    RaceAnswer answer;
    std::vector<RaceEvent> chosen;
    // The second way serves if the run fails first, or if Go gives the thread another goroutine.
    for (const auto way : {RaceQuestion::kAccesses, RaceQuestion::kAccessesAtOnce}) {
      question_.accesses = ask(way).accesses;
      answer = ask(RaceQuestion::kEvents);
      if (answer.events.empty() || !last_.fails_like(outcome_)) return std::nullopt;
      chosen = choose_events(answer.events, answer.has_gone_on);
      if (answer.has_global_lock || std::ranges::any_of(chosen, is_hit)) break;
    }
    // The thread has kept the interpreter for a while, so it counts where the other one finds it.
    if (answer.has_global_lock && chosen.size() > 1) chosen[0].moment = chosen[1].moment;
    for (const RaceEvent& one : chosen) add_row(one, answer.has_own_stacks);
    if (answer.has_global_lock && chosen.size() > 1)
      race_.rows.front().text = "is preempted, and then stands at";
    if (!answer.has_gone_on) race_.rows.push_back({0, "does not go on before the run fails"});
    if (chosen.size() == 1) {
      race_.notes.emplace_back("No other thread was seen in the program's code while it waited.");
    } else if (chosen[1].kind == RaceEvent::kCalls) {
      race_.notes.emplace_back(
          "No shared variable was seen, so the mistake may be at an earlier line of the second "
          "thread, or in a third one.");
    }
    if (has_near_stack_)
      race_.notes.emplace_back("~ marks the stack at the thread's next safepoint, a little later.");
    const reports::Race::Row& first = race_.rows.front();
    race_.preemption.text += ": " + race_.threads[0] + " " + first.text + " " + first.frames.at(0);
    return interrupted_() ? std::nullopt : std::optional(race_);
  }

 private:
  RunOutcome run(const ForkPool::Job& job) const {
    if (interrupted_()) return {};
    const ShorterEventLimit limit(outcome_.event_limit);
    return outcome_of(ForkPool({}).run_all({job}).front());
  }

  // Each question has its own file, so that no run gets the recorded answers of an earlier one.
  RaceAnswer ask(RaceQuestion::Kind kind) {
    question_.kind = kind;
    const std::string file = folder_ + "/question-" + std::to_string(++questions_);
    std::string bytes;
    supervisor::append_field(bytes, question_);
    if (!(std::ofstream(file, std::ios::binary) << bytes << std::flush)) return {};
    last_ = run([&] {
      RunRequest request = prepare_trial(systems_, run_);
      request.before_start = [&](SimRun& one) {
        programs::inspectable_of(one).order_cores({.race_file = file});
      };
      SimRun one(request);
      return answer_with_outcome(one);
    });
    bytes = reports::file_content(file + supervisor::kRaceAnswerSuffix).value_or("");
    std::string_view rest = bytes;
    return bytes.empty() ? RaceAnswer() : supervisor::take_field<RaceAnswer>(rest);
  }

  void add_row(const RaceEvent& one, bool has_own_stacks) {
    question_.moment = one.moment;
    question_.thread_of_stack = one.thread;
    std::optional<frames::Stack> printed;
    if (has_own_stacks) printed = ask(RaceQuestion::kStack).stack;
    const bool is_near =
        has_own_stacks && !printed && (printed = ask(RaceQuestion::kNearStack).stack);
    has_near_stack_ = has_near_stack_ || is_near;
    reports::Race::Row row{!one.is_of_preempted, text_of_event(one)};
    if (race_.threads.at(row.thread).empty()) race_.threads.at(row.thread) = one.stack.thread;
    std::vector<frames::Frame> all = printed.value_or(one.stack).frames;
    std::ranges::transform(all, all.begin(), frames::for_reader);
    for (const frames::Frame& frame : frames::own_frames(all) | std::views::take(kRaceFramesMax))
      row.frames.push_back((is_near && row.frames.empty() ? "~ " : "") + frame.text());
    race_.rows.push_back(std::move(row));
  }

  const Systems& systems_;
  RunFile run_;
  const std::string folder_;
  const std::function<bool()>& interrupted_;
  RunOutcome outcome_;
  RunOutcome last_;  // of the run for the last question
  RaceQuestion question_;
  int questions_ = 0;
  reports::Race race_;
  bool has_near_stack_ = false;
};

}  // namespace

std::optional<reports::Race> find_race(const Systems& systems, const RunFile& run, bool is_shrunk,
                                       const std::function<bool()>& interrupted) {
  const TemporaryFolder scratch;
  if (!scratch.path() || !programs::is_supervised(run.scenario) ||
      !std::ranges::contains(enabled_faults(run), FaultKind::kPreempt, &Fault::kind))
    return std::nullopt;
  RaceSearch search(systems, run, *scratch.path(), interrupted);
  // Without a late preemption, a run may pass by chance. So the search comes first in any case.
  if (!is_shrunk) search.end_preemptions_early();
  return search.find_preemption() ? search.observe() : std::nullopt;
}

}  // namespace plumbline::scenarios
