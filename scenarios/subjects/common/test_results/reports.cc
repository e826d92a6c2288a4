#include <string>
#include <vector>

#include "scenarios/subjects/common/test_results/failed_tests.h"

namespace plumbline::test_results {

bool may_be_report(std::string_view beginning) {
  return beginning.find("<testsuite") != beginning.npos || beginning.starts_with("TAP version") ||
         beginning.starts_with("1..") || beginning.starts_with("ok ") ||
         beginning.starts_with("not ok ");
}

std::vector<FailedTest> read_report(std::string_view text) {
  const std::vector<FailedTest> tests = read_junit(text);
  return tests.empty() && !text.starts_with('<') ? read_tap(text) : tests;
}

// Of two equal options, pytest takes the later one.
std::vector<std::string> variables_for_reports(const std::string& folder,
                                               const std::vector<std::string>& given) {
  std::string of_gtest = "GTEST_OUTPUT=xml:" + folder + "/";
  const std::string our_options = "PYTEST_ADDOPTS=--junitxml=" + folder + "/pytest.xml";
  std::string of_pytest = our_options;
  for (const std::string& one : given) {
    if (one.starts_with("GTEST_OUTPUT=")) of_gtest = one;
    if (one.starts_with("PYTEST_ADDOPTS="))
      of_pytest = our_options + " " + one.substr(one.find('=') + 1);
  }
  return {of_gtest, of_pytest};
}

}  // namespace plumbline::test_results
