#include "scenarios/subjects/command/test_reports.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/script/simulated/command_reasons.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::commands {
namespace {

using test_results::FailedTest;

constexpr std::uint64_t kReportBytesMax = 64 << 20;
constexpr std::uint64_t kReportHeadBytes = 4 << 10;

std::string beginning_of(const sim::Inode& file, std::uint64_t bytes_max) {
  std::string bytes(std::min(file.size(), bytes_max), '\0');
  file.read(0, bytes);
  return bytes;
}

std::vector<FailedTest> find_failed_tests(const Outcome& outcome, const sim::DiskState& before) {
  std::vector<FailedTest> tests = test_results::read_tap(outcome.output);
  if (!outcome.disk) return tests;
  for (const auto& [path, name] : outcome.disk->names()) {
    if (!name.file || !test_results::may_be_report(beginning_of(*name.file, kReportHeadBytes)))
      continue;
    const std::string text = beginning_of(*name.file, kReportBytesMax);
    const auto old = before.find(path);
    if (old && beginning_of(**old, kReportBytesMax) == text) continue;
    std::ranges::move(test_results::read_report(text), std::back_inserter(tests));
  }
  return tests;
}

}  // namespace

std::vector<std::string> with_variables_for_reports(const std::vector<std::string>& given) {
  const std::string folder = harness::host_tmpdir(kHostNode) + "/test-reports";
  return inputs::overridden(inputs::overridden({"PYTHONFAULTHANDLER=1"}, given),
                            test_results::variables_for_reports(folder, given));
}

void judge_failed_tests(const Outcome& outcome, const sim::DiskState& before,
                        scenarios::RunResult& result) {
  const std::size_t first = result.assertions.size();
  for (const FailedTest& test : find_failed_tests(outcome, before)) {
    const scenarios::Violation failure{.property = scenarios::kTestProperty,
                                       .sentence = servers::sentence_of(test),
                                       .at = result.ended,
                                       .event = result.events,
                                       .cause = servers::cause_of(test)};
    result.assertions.push_back({.id = failure.cause, .kind = "", .failure = failure});
  }
  const bool has_only_exited = outcome.end && !outcome.end->by_signal && outcome.stacks.empty();
  if (result.assertions.size() == first || !has_only_exited) return;
  std::string former = std::move(result.property);
  std::string last_output = std::move(result.last_output);
  programs::replace_verdict(result, scenarios::RunVerdict::kPass, "", "");
  scenarios::judge_by_assertion(*result.assertions[first].failure, result);
  result.former_property = std::move(former);
  result.last_output = std::move(last_output);
}

}  // namespace plumbline::commands
