#include "scenarios/subjects/script/own_check.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>

#include "checker/own_checks.h"
#include "nodes/base/for_terminal.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/subjects/common/assertions/record.h"
#include "scenarios/subjects/script/client_protocol.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::harness {
namespace {

// The check has the whole environment, also in a simulated run.
inputs::Secrets secrets_of_check(const ServerFile& file) {
  return inputs::secrets_in_use().with(inputs::secrets_of_shell(file.own_files()));
}

}  // namespace

Result<std::string> prepare_own_check(const checker::History& history, const std::string& folder) {
  const std::filesystem::path whole = std::filesystem::absolute(folder);
  std::ofstream input(whole / "check.in");
  for (std::size_t i = 0; i < history.operations.size(); ++i)
    input << operation_line(history.operations[i], i);
  if (!input.flush()) return Error{Errc::kIo, "cannot write " + folder + "/check.in"};
  return "check <" + quote_for_shell(whole / "check.in") + " >" +
         quote_for_shell(whole / "check.out");
}

std::vector<checker::Report> read_own_check(const checker::History& history,
                                            const std::string& folder, ProcessEnd end,
                                            const std::vector<std::string>& records,
                                            const ServerFile& file) {
  constexpr std::size_t kReportsMax = 8;
  std::vector<checker::Report> reports;
  std::optional<inputs::Secrets> secrets;
  const auto all = [&]() -> const inputs::Secrets& {
    if (!secrets) secrets = secrets_of_check(file);
    return *secrets;
  };
  const auto give_up = [&](const std::string& deed) {
    const std::string printed = last_output(folder + "/check.log");
    const std::string last =
        printed.empty()
            ? ""
            : "; check.log ends with:" + all().mask(printed.substr(printed.rfind("\n  |") + 4));
    reports.push_back({.verdict = checker::Verdict::kUnknown,
                       .property = kOwnCheckProperty,
                       .sentence = "check() " + deed + last});
    return reports;
  };
  if (const auto failed = std::ranges::find_if(records, assertions::may_be_failure);
      failed != records.end()) {
    reports.push_back({.verdict = checker::Verdict::kInvalid,
                       .property = kOwnCheckProperty,
                       .sentence = "check() has written " +
                                   all().mask_quoted(assertions::describe_failure(*failed))});
  }
  std::ifstream output(folder + "/check.out");
  for (std::string line; std::getline(output, line);) {
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    Result<checker::Objection> found = parse_finding(line, history.operations.size());
    if (!found)
      return give_up("has printed " + for_terminal(all().mask(line).substr(0, 200)) + ": " +
                     found.error().detail);
    if (reports.size() == kReportsMax) {
      ++reports.front().more;
      continue;
    }
    found->sentence = all().mask(found->sentence);
    reports.push_back(checker::run_own_check(
        {kOwnCheckProperty, [&](const checker::History&) { return *found; }}, history));
  }
  if (!reports.empty()) return reports;
  if (end.code != 0)
    return give_up("has ended with " + end.text() + ", and has printed no finding");
  return {{.property = kOwnCheckProperty}};
}

namespace {

constexpr const char* kRuinedLine =
    "this history is ruined on purpose, to see that check() can fail\n";

bool has_text(const std::filesystem::path& path) {
  return inputs::bytes_of_file(path).find_first_not_of(" \t\r\n") != std::string::npos;
}

// Runs the check on a line that is no JSON, followed by `lines`. Its files are in `folder`/trial
// for as long as this object exists.
class CheckTrial {
 public:
  CheckTrial(const std::string& folder, const std::string& lines, const RunOwnCheck& run)
      : folder_(std::filesystem::absolute(folder) / "trial") {
    std::error_code ignored;
    std::filesystem::create_directory(folder_, ignored);
    if (!(std::ofstream(file("check.in")) << kRuinedLine << lines << std::flush)) return;
    end_ = run("cat " + quote_for_shell(file("check.in")) + " | { trap " +
                   quote_for_shell("cat >" + quote_for_shell(file("unread"))) + " EXIT; (check) >" +
                   quote_for_shell(file("check.out")) + "; }",
               folder_);
  }
  CheckTrial(const CheckTrial&) = delete;
  ~CheckTrial() {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  const Result<OwnCheckEnd>& end() const { return end_; }
  // REQUIRES: end() is no error.
  bool has_finding() const {
    return has_text(file("check.out")) ||
           std::ranges::any_of(end_->records, assertions::may_be_failure);
  }
  std::string file(const char* name) const { return folder_ / name; }

 private:
  std::filesystem::path folder_;
  Result<OwnCheckEnd> end_ = Error{Errc::kIo, "cannot write the input of check()"};
};

// A check may only search its input for one kind of answer, as grep does.
std::string odd_answers_to(checker::Operation call, std::size_t index) {
  using checker::Value;
  std::string lines;
  call.outcome = checker::Outcome::kOk;
  for (const Value& odd : {Value(), Value(false), Value(-1), Value(0), Value(INT32_MAX), Value(""),
                           Value(Value::List()), Value(Value::List(2, -1))}) {
    call.results = {odd};
    lines += operation_line(call, index);
  }
  call.results = {};
  for (const checker::Outcome outcome : {checker::Outcome::kFail, checker::Outcome::kUnknown}) {
    call.outcome = outcome;
    lines += operation_line(call, index);
  }
  return lines;
}

}  // namespace

Status try_own_check(const std::string& folder, const ServerFile& file, const RunOwnCheck& run) {
  const CheckTrial trial(folder, "", run);
  if (!trial.end()) return trial.end().error();
  const bool has_begun =
      inputs::bytes_of_file(trial.file("unread")) != kRuinedLine || trial.has_finding();
  if (has_begun || (trial.end()->process.code == 0 && !has_text(trial.file("check.log"))))
    return {};
  return Error{Errc::kInvalid,
               "check() cannot start: it has ended with " + trial.end()->process.text() +
                   " before it read the history; correct that function" +
                   secrets_of_check(file).mask(last_output(trial.file("check.log")))};
}

bool can_own_check_fail(const checker::History& history, const std::string& folder,
                        const RunOwnCheck& run) {
  // Each operation happens twice, and then once more with the results of another one.
  std::string lines;
  std::set<std::string> functions;
  const auto& all = history.operations;
  for (std::size_t i = 0; i < all.size(); ++i) {
    checker::Operation wrong = all[i];
    wrong.results = all[all.size() - 1 - i].results;
    const std::string line = operation_line(all[i], i);
    lines += line + line + operation_line(wrong, i);
    if (functions.emplace(all[i].name()).second) lines += odd_answers_to(all[i], i);
  }
  const CheckTrial trial(folder, lines, run);
  // A pipe hides the status of a program that rejects its input, but not its complaint.
  return trial.end() && (trial.end()->process.code != 0 || trial.has_finding() ||
                         inputs::bytes_of_file(trial.file("check.log")) !=
                             inputs::bytes_of_file(folder + "/check.log"));
}

}  // namespace plumbline::harness
