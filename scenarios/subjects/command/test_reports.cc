#include "scenarios/subjects/command/test_reports.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "reports/text.h"
#include "scenarios/processes/launch/host_folders.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/script/simulated/command_reasons.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::commands {
namespace {

namespace fs = std::filesystem;
using test_results::FailedTest;

constexpr std::uint64_t kReportBytesMax = 64 << 20;
constexpr std::uint64_t kReportHeadBytes = 4 << 10;

std::string beginning_of(const sim::Inode& file, std::uint64_t bytes_max) {
  std::string bytes(std::min(file.size(), bytes_max), '\0');
  file.read(0, bytes);
  return bytes;
}

std::vector<FailedTest> read_reports(const Outcome& outcome, const sim::DiskState& before) {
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

// A runner may print a failure that a report has under another name.
std::vector<FailedTest> find_failed_tests(const Outcome& outcome, const sim::DiskState& before) {
  std::vector<FailedTest> tests = read_reports(outcome, before);
  std::set<std::string> places;
  for (const FailedTest& test : tests) places.insert(test.place);
  for (FailedTest& test : test_results::read_printed(outcome.output)) {
    if (test.place.empty() || !places.contains(test.place)) tests.push_back(std::move(test));
  }
  return tests;
}

std::string or_else(const std::string& value, const std::string& otherwise) {
  return value.empty() ? otherwise : value;
}

// Among `folder` and those above it.
std::vector<fs::path> folders_with(const char* file, fs::path folder) {
  std::vector<fs::path> found;
  for (std::error_code error; folder.has_relative_path(); folder = folder.parent_path()) {
    if (fs::exists(folder / file, error)) found.push_back(folder);
  }
  return found;
}

// "ok  \texample.com/sum\t(cached)"
bool has_cached_result_of_go(std::string_view output) {
  return std::ranges::any_of(reports::lines_of(output), [](std::string_view line) {
    return line.starts_with("ok  \t") && line.contains("\t(cached)");
  });
}

}  // namespace

std::vector<std::string> prepare_for_runners(const std::string& line, hosts::Options& hosts) {
  std::map<std::string, std::string> given;
  for (const std::string& one : hosts.environment)
    given[inputs::name_of_variable(one)] = one.substr(one.find('=') + 1);
  const std::string temporary = harness::host_tmpdir(kHostNode);
  std::vector<std::string> ours =
      test_results::variables_for_reports(temporary + "/test-reports", hosts.environment);
  // Go would repeat an earlier pass from its cache.
  ours.push_back("GOFLAGS=-count=1 " + given["GOFLAGS"]);
  // The check for leaks traces the program's threads, which have a tracer already. Either variable
  // turns it off, so the line may set one of them.
  for (const std::string name : {"ASAN_OPTIONS", "LSAN_OPTIONS"})
    ours.push_back(name + "=" + given[name] + ":detect_leaks=0");

  const std::set<std::string> words = inputs::words_in(line, "_-.");
  std::vector<std::string> folders;
  if (words.contains("cargo") || !folders_with("Cargo.toml", hosts.folder).empty()) {
    folders = {or_else(given["CARGO_HOME"], given["HOME"] + "/.cargo"), given["CARGO_TARGET_DIR"]};
    for (const fs::path& workspace : folders_with("Cargo.lock", hosts.folder)) {
      if (workspace != hosts.folder) folders.push_back(workspace / "target");
    }
  }
  if (words.contains("go") || !folders_with("go.mod", hosts.folder).empty()) {
    const std::string caches = or_else(given["XDG_CACHE_HOME"], given["HOME"] + "/.cache");
    folders.push_back(or_else(given["GOCACHE"], caches + "/go-build"));
    if (!inputs::resolve_host_folder(folders.back()))
      ours.push_back("GOCACHE=" + temporary + "/go-build");
  }
  std::erase_if(folders, [](const std::string& one) { return !inputs::resolve_host_folder(one); });
  hosts.environment = inputs::overridden(
      inputs::overridden({"CTEST_OUTPUT_ON_FAILURE=1", "PYTHONFAULTHANDLER=1"}, hosts.environment),
      ours);
  return folders;
}

void judge_failed_tests(const Outcome& outcome, const sim::DiskState& before,
                        scenarios::RunResult& result) {
  if (has_cached_result_of_go(outcome.output)) {
    result.gaps.push_back({scenarios::Gap::Kind::kCommand,
                           "go test has repeated a result from its cache; add -count=1"});
  }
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
