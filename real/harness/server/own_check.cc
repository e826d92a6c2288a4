#include "real/harness/server/own_check.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>

#include "checker/own_checks.h"
#include "nodes/base/for_terminal.h"
#include "real/harness/launch_command.h"
#include "real/harness/log_tail.h"
#include "real/harness/server/client_protocol.h"
#include "real/inputs/harmless.h"
#include "real/inputs/secrets.h"
#include "scenarios/assertions/record.h"

namespace plumbline::harness {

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
  // The check has had the whole environment, also in a simulated run.
  std::optional<real::Secrets> secrets;
  const auto all = [&]() -> const real::Secrets& {
    if (!secrets) secrets = real::secrets_in_use().with(real::secrets_of_shell(file.own_files()));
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

}  // namespace plumbline::harness
