#include "scenarios/subjects/common/failures/crash_report.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "reports/text.h"
#include "scenarios/run/identity.h"
#include "scenarios/subjects/common/failures/message.h"
#include "sim/linux/debug/frames/hangs.h"
#include "sim/linux/debug/frames/printed.h"

namespace plumbline::programs {
namespace {

constexpr std::size_t kStackLineMax = 400;
constexpr std::size_t kStacksBytesMax = 1 << 20;
constexpr std::string_view kExit = "exit ";

std::string plain_lines(std::string_view text, const char* indent) {
  std::string lines;
  for (const std::string_view line : reports::lines_of(text)) {
    if (lines.size() > kStacksBytesMax) return lines + "...\n";
    lines += indent + reports::plain(reports::shortened(line, kStackLineMax)) + "\n";
  }
  return lines;
}

// The words of a gist, which may come from the time stamp of a log line.
std::string without_date(const std::string& gist) {
  constexpr std::string_view kNames =
      " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun ";
  std::istringstream words(gist);
  std::string rest;
  bool has_date = false;
  for (std::string word; std::getline(words, word, '-');) {
    const bool is_of_date = word.size() == 3 && kNames.find(" " + word + " ") != kNames.npos;
    has_date = has_date || is_of_date;
    if (!is_of_date) rest += (rest.empty() ? "" : "-") + word;
  }
  return has_date ? rest : gist;
}

}  // namespace

frames::Stacks stacks_of_end(frames::Stacks of_signal, std::string_view log) {
  const frames::Stacks printed = frames::read_final_stack(log);
  const bool is_cause = !printed.empty() && !printed.front().cause.empty();
  of_signal.insert(is_cause ? of_signal.begin() : of_signal.end(), printed.begin(), printed.end());
  return of_signal;
}

void add_stacks_of(const std::string& node, frames::Stacks stacks, frames::Stacks& all) {
  for (frames::Stack& stack : stacks) all.emplace_back(std::move(stack)).node = node;
}

std::string paragraph_of(const frames::Stacks& stacks) {
  const std::string lines = plain_lines(frames::brief_text(stacks), "  ");
  return lines.empty() ? "" : "\n" + lines.substr(0, lines.size() - 1);
}

void show_stacks(const frames::Stacks& stacks, scenarios::RunResult& result) {
  result.stacks = plain_lines(frames::full_text(stacks), "");
  result.brief_stacks = plain_lines(frames::brief_text(stacks), "");
}

void show_callers(const std::string& lines, scenarios::RunResult& result) {
  for (std::string* const text : {&result.stacks, &result.brief_stacks})
    text->insert(0, plain_lines(lines, ""));
}

bool needs_stacks(const scenarios::RunResult& result) {
  return result.verdict == scenarios::RunVerdict::kLiveness && result.stacks.empty();
}

bool is_under_suspicion(NodeId server, const std::vector<NodeId>& servers,
                        const scenarios::RunResult& result) {
  const auto is_named = [&](NodeId node) {
    return std::ranges::any_of(result.stalls, [&](const scenarios::Stall& stall) {
      return stall.node == node && stall.kind != "excused";
    });
  };
  return is_named(server) || std::ranges::none_of(servers, is_named);
}

void identify_exit(const frames::Stacks& stacks, scenarios::RunResult& result) {
  if (!result.property.starts_with(kExit)) return;
  std::string property = std::string(kExit) + without_date(result.property.substr(kExit.size()));
  if (!stacks.empty() && !stacks.front().cause.empty() && !stacks.front().frames.empty()) {
    const frames::Stack& stack = stacks.front();
    property = reports::plain(frames::fingerprint_of(stack));
    // After a signal, the last line of the log is mostly about something else.
    const bool is_printed = stack.frames.front().place.empty();
    const std::size_t end = result.sentence.find("): ");
    if (!is_printed && end != std::string::npos)
      result.sentence = result.sentence.substr(0, end + 3) + stack.cause;
    result.sentence += reports::plain(reports::shortened(
        " in " + frames::own_frames(stack.frames).front().text(), kStackLineMax));
  }
  if (property != result.property)
    result.former_property = std::exchange(result.property, property);
}

std::string detail_of_hang(const frames::Stacks& stacks) {
  const std::string functions = frames::fingerprint_of_hang(stacks);
  return functions.empty() ? "no-frames" : reports::plain(functions);
}

// The first goroutine only waits for the others, or is the timer of a test.
std::string detail_of_end(std::string_view log) {
  const frames::Stacks last = frames::read_final_stack(log);
  const std::string state = last.empty() ? "" : last.front().state;
  if (!state.starts_with("fatal error: all goroutines are asleep") &&
      !state.starts_with("panic: test timed out"))
    return abort_message_in(log);
  return detail_of_hang(frames::read_printed_stacks(log.substr(log.rfind(state))));
}

void identify_stall(const frames::Stacks& stacks, scenarios::RunResult& result) {
  show_stacks(stacks, result);
  scenarios::add_detail(reports::plain(frames::fingerprint_of_stall(stacks)), result);
}

std::string detail_of_symptom(const scenarios::RunResult& symptom) {
  if (symptom.property.starts_with("SIG")) return symptom.property;
  const std::string functions = scenarios::detail_in(symptom.cause);
  const bool is_stuck = symptom.property == "hang" || symptom.property.starts_with("fatal in") ||
                        symptom.verdict == scenarios::RunVerdict::kLiveness;
  return is_stuck && !functions.empty() ? "hang-in-" + functions : "";
}

bool is_known_cause(const scenarios::Scenario& scenario, const std::string& property,
                    const std::string& cause) {
  const std::string kind = scenarios::kind_of_failure(
      {.verdict = scenarios::RunVerdict::kViolation, .property = property, .cause = cause});
  return std::ranges::contains(scenario.program->server->crash->known_identities,
                               scenarios::identity_of(scenario, kind));
}

}  // namespace plumbline::programs
