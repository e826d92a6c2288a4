#include "scenarios/subjects/common/failures/failure.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "reports/text.h"
#include "scenarios/run/identity.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/common/failures/message.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::programs {
namespace {

constexpr std::ptrdiff_t kLastLinesMax = 60;
constexpr std::size_t kShownLineMax = 400;  // the supervisor's advice fits, with a long path
constexpr std::size_t kTellingBytes = 8 << 10;
constexpr std::size_t kKeptLogBytes = 256 << 10;

std::string_view telling_part(std::string_view log) {
  return log.substr(log.size() - std::min(log.size(), kTellingBytes));
}

bool names_error(std::string_view line) {
  if (line[0] == ' ' || line[0] == '\t') return false;  // a frame of a stack
  return std::ranges::any_of(
      std::initializer_list<std::string_view>{"Error:", "Error)", "Error [", "Exception",
                                              "panic:", "panicked", "fatal error"},
      [&](std::string_view word) { return line.find(word) != line.npos; });
}

// Python prints its error after the stack, but most runtimes print it before.
std::string telling_line(std::string_view log) {
  std::vector<std::string_view> lines = reports::lines_of(log);
  std::erase_if(lines, [](std::string_view line) {
    return line.empty() || line.starts_with(supervisor::kNotePrefix);
  });
  if (lines.empty()) return "it printed nothing to stderr";
  const auto error = std::find_if(lines.rbegin(), lines.rend(), names_error);
  return reports::shortened(error == lines.rend() ? lines.back() : *error, 160);
}

}  // namespace

Failure failure_of(const std::string& node, const Stopped& stopped, std::string_view log) {
  using scenarios::RunVerdict;
  const std::string text = reports::plain(reports::shortened(stopped.text, 1'000));
  if (stopped.kind == "protocol")
    return {RunVerdict::kViolation, "protocol", node + " " + text, node, "", stopped.stacks};
  Failure failure{RunVerdict::kCrash, "hang", node + " hangs: " + text, node, last_lines_of(log)};
  const bool has_ended = stopped.kind == "exit";
  add_stacks_of(node, has_ended ? stacks_of_end(stopped.stacks, log) : stopped.stacks,
                failure.stacks);
  if (has_ended) {
    const std::string cause = telling_line(telling_part(log));
    failure.property = "exit " + scenarios::gist_of(cause);
    failure.sentence = node + " has ended (" + text + "): " + cause;
    failure.detail = detail_of_end(log);
  } else if (stopped.kind == "killed") {
    return {RunVerdict::kInfrastructure, "infrastructure", node + " was killed: " + text, node};
  } else if (stopped.kind != "hang") {
    failure.verdict = RunVerdict::kInfrastructure;
    failure.property = scenarios::kUnsupportedProgram;
    failure.sentence = node + " cannot run: " + text;
  }
  return failure;
}

void replace_verdict(scenarios::RunResult& result, scenarios::RunVerdict verdict,
                     const std::string& property, std::string sentence) {
  result.verdict = verdict;
  result.property = property;
  result.sentence = std::move(sentence);
  result.stalls.clear();
  result.stuck = result.nodes = result.cause = result.former_property = "";
}

// A campaign runs a seed with the verdict infrastructure again. The share of successes might still
// have risen, but any other violation stays one.
void judge_interrupted(scenarios::RunResult& result) {
  result.is_interrupted = true;
  const std::string when = "the run was interrupted at " + scenarios::seconds_text(result.ended);
  if (result.verdict == scenarios::RunVerdict::kViolation && result.property != "availability") {
    result.sentence += "; " + when;
    return;
  }
  result.at = result.ended;
  result.at_event = result.events;
  replace_verdict(result, scenarios::RunVerdict::kInfrastructure, "interrupted",
                  when + ", with no wrong answer among " +
                      reports::counted(result.history.operations.size(), "operation") +
                      "; repeat the command to run it again");
}

// The run was cut short, so it only looks stuck.
void judge_failure(const Failure& failure, scenarios::RunResult& result) {
  replace_verdict(result, failure.verdict, failure.property, failure.sentence);
  result.at = result.ended;
  result.at_event = result.events;
  result.failed_node = failure.node;
  result.last_output = failure.last_output;
  if (failure.verdict == scenarios::RunVerdict::kCrash) result.cause = "node";
  show_stacks(failure.stacks, result);
  identify_exit(failure.stacks, result);
  if (failure.property == "hang") {
    scenarios::add_detail(detail_of_hang(failure.stacks), result);
    result.former_property = failure.property;
  } else if (!result.property.starts_with("exit ")) {
    scenarios::add_detail(failure.detail, result);
  }
}

// After a signal, the last line of the log is mostly about something else.
void identify_by_message(int status, std::string_view log, scenarios::RunResult& result) {
  if (result.property.starts_with("SIG") || !scenarios::detail_in(result.cause).empty()) return;
  std::string detail = reason_of(status, log);
  // The property may have the first words already.
  const std::string known = result.property.substr(result.property.find(' ') + 1);
  if (detail == known) return;
  if (detail.starts_with(known + "-")) detail.erase(0, known.size() + 1);
  scenarios::add_detail(detail, result);
  result.former_property = result.property;
}

void append_log(std::string& log, std::string_view text) {
  log += text;
  if (log.size() > 2 * kKeptLogBytes) log.erase(0, log.size() - kKeptLogBytes);
}

std::string last_lines_of(std::string_view log) {
  std::string text;
  std::vector<std::string_view> lines = reports::lines_of(telling_part(log));
  lines.erase(lines.begin(), lines.end() - std::min(std::ssize(lines), kLastLinesMax));
  for (const std::string_view line : lines) {
    std::string spaced(line);
    std::ranges::replace(spaced, '\t', ' ');
    text += "  " + reports::plain(reports::shortened(spaced, kShownLineMax)) + "\n";
  }
  return text;
}

}  // namespace plumbline::programs
