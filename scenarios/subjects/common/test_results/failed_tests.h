#pragma once

#include <string>
#include <string_view>
#include <vector>

// What a test runner has reported. All texts are the program's own, and may have any bytes.
namespace plumbline::test_results {

struct FailedTest {
  std::string name;          // with its class or suite: "Sum.Adds"; never empty
  std::string place = {};    // "sum_test.cc:12"; may be empty
  std::string message = {};  // may be empty, or have several lines

  bool operator==(const FailedTest&) const = default;
};

// Each returns nothing for a text of another format.
std::vector<FailedTest> read_junit(std::string_view text);
// Other output may lie between its lines.
std::vector<FailedTest> read_tap(std::string_view text);
// What `go test`, `cargo test`, `node --test`, the console launcher of JUnit and ctest print.
std::vector<FailedTest> read_printed(std::string_view text);
// For a file of JUnit XML or TAP.
std::vector<FailedTest> read_report(std::string_view text);
// Whether a file that begins with these bytes may have one of them.
bool may_be_report(std::string_view beginning);

// The NAME=VALUE with which GoogleTest and pytest write JUnit XML into `folder`, which they create.
// They take the place of those in `given`, but what those ask for wins.
std::vector<std::string> variables_for_reports(const std::string& folder,
                                               const std::vector<std::string>& given);

}  // namespace plumbline::test_results
