#include "scenarios/campaign/constant_failure.h"

#include <algorithm>
#include <string_view>

#include "reports/campaign/tracked_failure.h"
#include "reports/text.h"
#include "scenarios/run/assertion_verdict.h"

namespace plumbline::scenarios {
namespace {

using reports::text_in;

// The line itself if it has a failure of the program, and its further failures.
std::vector<reports::Json> failures_in(const reports::Json& line) {
  const std::string verdict = text_in(line, "verdict");
  if (verdict != "violation" && verdict != "crash" && verdict != "liveness") return {};
  std::vector<reports::Json> all(1, line);
  const reports::Json& further = reports::member(line, "further_failures");
  all.insert(all.end(), further.begin(), further.end());
  return all;
}

// The reports decide whether such a line of --accept still holds.
bool is_named(const reports::Json& failure, const std::vector<std::string>& accepted) {
  const std::string identity = text_in(failure, "identity");
  return std::ranges::any_of(accepted, [&](const std::string& one) {
    return one == identity || one == text_in(failure, "former_identity") ||
           reports::refines(identity, one);
  });
}

std::string key_of_failure(const reports::Json& failure) {
  return is_like_assertion(text_in(failure, "property")) ? text_in(failure, "identity") : "";
}

}  // namespace

bool has_open_failure(const reports::Json& line, const std::vector<std::string>& accepted) {
  return std::ranges::any_of(failures_in(line),
                             [&](const reports::Json& one) { return !is_named(one, accepted); });
}

std::string try_seed(const SeedJob& job) {
  GuardedRun run(job.request, nullptr);
  run->run();
  const RunResult result = run->judge_seeking("");
  ResultLine line{.request = job.request, .result = result};
  for (const Violation& failure : further_failures(result)) line.further.push_back({failure});
  return to_json(line);
}

void ConstantFailure::add(const reports::Json& line) {
  std::set<std::string> common;
  for (const reports::Json& failure : failures_in(line)) {
    if (is_named(failure, accepted_)) return void(common_.emplace());
    if (!common_ || common_->contains(key_of_failure(failure)))
      common.insert(key_of_failure(failure));
  }
  common_ = std::move(common);
  if (!is_suspected() || text_in(line, "run").empty()) return;
  const std::uint64_t seed = reports::seed_in(line, "seed").value_or(0);
  saved_.insert(seed);
  if (seed == *saved_.begin()) example_ = line;
}

// The events stand for the CPU time, which must not decide a verdict.
std::uint64_t ConstantFailure::seeds_to_try() const {
  constexpr std::uint64_t kEventsOfAll = 10'000;
  constexpr std::uint64_t kSeedsMax = 100;
  return std::clamp(kEventsOfAll / (reports::count_in(example_, "events") + 1), kSeedsMin,
                    kSeedsMax);
}

std::string ConstantFailure::describe(std::uint64_t schedules, const std::string& out) const {
  constexpr int kShownMax = 10;
  std::string text = "the command fails in each of " + reports::counted(schedules, "schedule") +
                     ", so this is no finding:\n";
  for (int shown = 0; const reports::Json& failure : failures_in(example_)) {
    if (common_->contains(key_of_failure(failure)) && shown++ < kShownMax)
      text += "  " + text_in(failure, "sentence") +
              "\n  identity: " + text_in(failure, "identity") + "\n";
  }
  const std::string folder = out + "/" + text_in(example_, "run");
  const reports::Json verdict =
      reports::parsed(reports::file_content(folder + "/verdict.json").value_or(""));
  const std::string stacks = text_in(example_, "stacks");
  for (const std::string_view line : reports::lines_of(stacks))
    (text += "    ").append(line) += "\n";
  if (const std::string last = text_in(reports::member(verdict, "death"), "message"); !last.empty())
    text += "its last output:\n" + last;
  for (const std::string& note : reports::texts_in(reports::member(example_, "notes")))
    text += "note: " + note + "\n";
  return text + "its whole log is in " + folder + "/nodes\nreplay: " + text_in(example_, "replay") +
         "\nFix the command, or put the identity into the file of --accept to look for other "
         "failures. If you want to study this one, add --seed " +
         text_in(example_, "seed") + ".";
}

}  // namespace plumbline::scenarios
