// The runners that no variable can ask for a report. Each reader takes a failure only from within
// the frame that its runner prints, because the tests print to the same stream.

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <map>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/common/test_results/place.h"

namespace plumbline::test_results {
namespace {

constexpr std::size_t kPrintedNameBytesMax = 1'000;
constexpr std::size_t kDetailLinesMax = 200;

struct PrintedLine {
  std::size_t indent;
  std::string_view text;
};
using Lines = std::span<const PrintedLine>;
using Tests = std::vector<FailedTest>;

std::string without_colours(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; (at = text.find("\x1b[")) != text.npos;) {
    plain += text.substr(0, at);
    text.remove_prefix(std::min(text.size() - 1, text.find_first_not_of("0123456789;", at + 2)) +
                       1);
  }
  return plain += text;
}

// Each is empty, or all of `text`, if `mark` is missing.
std::string_view after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == text.npos ? "" : text.substr(at + mark.size());
}
std::string_view before(std::string_view text, std::string_view mark) {
  return text.substr(0, text.find(mark));
}

// "name (0.01s)"
std::string without_remark(std::string_view text) {
  return std::string(text.substr(0, text.rfind(" (")).substr(0, kPrintedNameBytesMax));
}

// The lines after line `i`, up to the first for which `ends` holds.
std::string details_after(Lines lines, std::size_t i, const auto& ends) {
  std::string text;
  for (const PrintedLine& line : lines.subspan(i + 1) | std::views::take(kDetailLinesMax)) {
    if (ends(line)) break;
    text.append(line.text) += '\n';
  }
  return text;
}

std::string indented_after(Lines lines, std::size_t i) {
  return details_after(lines, i, [&](const PrintedLine& line) {
    return line.indent <= lines[i].indent && !line.text.empty();
  });
}

// Reads `go test`, with or without -v, and the test program of one package.
class GoReader {
 public:
  explicit GoReader(Lines lines) {
    for (std::size_t i = 0; i < lines.size(); ++i) {
      const auto [indent, text] = lines[i];
      if (text.starts_with("--- ") || text.starts_with("=== ")) {
        read_heading(lines[i]);
      } else if (indent == indent_ && before(text, ": ").contains(".go:")) {
        // A test logs in the same way as it fails, and mostly does that first.
        logs_[current_] = {"", place_in(text),
                           std::string(after(text, ": ")) + "\n" + indented_after(lines, i)};
      } else if (indent == 0 && text.starts_with("panic: ") && i > 0 &&
                 lines[i - 1].text.starts_with("--- FAIL: ")) {
        read_panic(lines, i);
      } else if (indent == 0) {
        read_frame(text);
      }
    }
    if (is_complete_) end_package("");
    // Alone, such an end is better told by its stacks or its message.
    if (!tests.empty()) std::ranges::move(unfinished_, std::back_inserter(tests));
  }

  Tests tests;

 private:
  void read_heading(const PrintedLine& line) {
    const std::string_view rest = after(line.text.substr(4), " ");
    const std::string_view name = rest.substr(std::min(rest.size(), rest.find_first_not_of(' ')));
    current_ = before(name, " ").substr(0, kPrintedNameBytesMax);
    indent_ = line.indent + 4;
    if (!line.text.starts_with("--- FAIL: ") || current_.empty()) return;
    // A test fails with each of its subtests, which follow it.
    if (!failed_.empty() && current_.starts_with(failed_.back() + "/")) failed_.pop_back();
    failed_.push_back(current_);
  }

  void read_panic(Lines lines, std::size_t i) {
    const std::string stack = details_after(lines, i, [](const PrintedLine& line) {
      return line.text.starts_with("FAIL") || line.text.starts_with("--- ");
    });
    const std::size_t own = stack.find("_test.go:");
    logs_[current_] = {"",
                       place_in(stack.substr(own == stack.npos ? 0 : stack.rfind('\n', own) + 1)),
                       std::string(before(lines[i].text, " [recovered"))};
    is_complete_ = true;
  }

  void read_frame(std::string_view text) {
    if (text == "FAIL") is_complete_ = true;
    if (text == "PASS" || text.starts_with("ok  \t")) failed_.clear();
    if (!text.starts_with("FAIL\t")) return;
    const std::string package(
        before(before(after(text, "\t"), "\t"), " ").substr(0, kPrintedNameBytesMax));
    if (!is_complete_ || failed_.empty())
      unfinished_.push_back({package + ".(missing tests)", "", "its build or its program fails"});
    end_package(package + ".");
  }

  void end_package(const std::string& prefix) {
    for (const std::string& name : std::exchange(failed_, {}))
      tests.emplace_back(std::move(logs_[name])).name = prefix + name;
    logs_.clear();
    is_complete_ = false;
  }

  std::string current_;
  std::size_t indent_ = 0;  // of its log
  std::map<std::string, FailedTest> logs_;
  std::vector<std::string> failed_;  // of this package
  bool is_complete_ = false;         // its program has named all failures
  Tests unfinished_;
};

// The harness of Rust prints what each failed test has printed, and then lists their names.
void read_cargo(Lines lines, Tests& tests) {
  std::map<std::string_view, std::size_t> starts;
  Tests listed;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto [indent, text] = lines[i];
    if (text.starts_with("---- ")) starts[before(text.substr(5), " stdout ----")] = i;
    if (text.starts_with("test result: FAILED."))
      std::ranges::move(listed, std::back_inserter(tests));
    if (indent != 4 || text.empty()) {
      if (!text.empty()) listed.clear();
      continue;
    }
    FailedTest& test = listed.emplace_back(std::string(text.substr(0, kPrintedNameBytesMax)));
    const auto start = starts.extract(text);
    if (!start) continue;
    const std::string all = details_after(lines, start.mapped(), [](const PrintedLine& line) {
      return line.text.starts_with("---- ") || line.text == "failures:";
    });
    const std::string_view panic = after(all, " panicked at ");
    test.place = place_in(panic.empty() ? all : panic);
    test.message =
        panic.empty() ? all : before(before(after(panic, "\n"), "stack backtrace:"), "note: run ");
  }
}

// The reporter `spec` of Node.js prints a tree, and then the failures without their suites.
void read_node(Lines lines, Tests& tests) {
  constexpr std::string_view kSuite = "▶ ";
  constexpr std::string_view kFailed = "✖ ";
  std::vector<std::string> suites;  // the path of each open one
  std::map<std::string, std::deque<std::string>> suites_of_failed;
  bool is_in_summary = false;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto [indent, text] = lines[i];
    if (!text.starts_with(kSuite) && !text.starts_with(kFailed)) continue;
    const std::string_view title = after(text, " ");
    if (title == "failing tests:") {
      is_in_summary = true;
      continue;
    }
    is_in_summary = is_in_summary && lines[i - 1].text.starts_with("test at ");
    std::string name = without_remark(title);
    if (!is_in_summary) {
      suites.resize(std::min(suites.size(), indent / 2));
      const std::string path = suites.empty() ? "" : suites.back();
      if (text.starts_with(kFailed)) suites_of_failed[name].push_back(path);
      if (text.starts_with(kSuite))
        suites.push_back((path + std::string(title)).substr(0, kPrintedNameBytesMax) + "/");
      continue;
    }
    if (std::deque<std::string>& paths = suites_of_failed[name]; !paths.empty()) {
      name.insert(0, paths.front());
      paths.pop_front();
    }
    if (title.contains("ms) # ")) continue;  // it is still to do
    const std::string declared = place_in(lines[i - 1].text);
    const std::string file = declared.substr(0, declared.rfind(':'));
    const std::string details = indented_after(lines, i);
    tests.push_back({!file.empty() && name.ends_with(file) ? file : file + "/" + name,
                     place_in(details, declared), std::string(before(details, "\nat "))});
  }
}

// The console launcher of JUnit: a line for the test, one for its source, and its exception.
void read_junit_console(Lines lines, Tests& tests) {
  bool is_in_summary = false;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto [indent, text] = lines[i];
    if (text.starts_with("Failures (") || text.starts_with("Test run finished after"))
      is_in_summary = text.starts_with('F');
    if (!is_in_summary || indent != 2 || text.empty()) continue;
    const std::string details = indented_after(lines, i);
    if (!details.contains("=> ")) continue;
    const std::string_view source = before(details, "=> ");
    const std::string type(before(after(source, "className = '"), "'"));
    const std::string method(before(after(source, "methodName = '"), "'"));
    tests.push_back({type.empty() ? std::string(text) : type + (method.empty() ? "" : "." + method),
                     place_in(after(details, "=> "), type),
                     std::string(before(after(details, "=> "), "\n"))});
  }
}

// ctest prints the output of a failed test after its result, and lists their numbers at the end.
void read_ctest(Lines lines, Tests& tests) {
  const auto number_of_result = [](std::string_view line) {
    return line.contains(" Test ") && line.ends_with(" sec") ? before(after(line, "#"), ":") : "";
  };
  std::map<std::string_view, std::size_t> results;
  bool is_in_list = false;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string_view text = lines[i].text;
    if (const std::string_view number = number_of_result(text); !number.empty())
      results[number] = i;
    const std::string name = without_remark(after(text, " - "));
    is_in_list = text == "The following tests FAILED:" || (is_in_list && !name.empty());
    if (!is_in_list || name.empty()) continue;
    FailedTest& test = tests.emplace_back(name);
    if (const auto result = results.extract(before(text, " - "))) {
      test.message = details_after(lines, result.mapped(), [&](const PrintedLine& line) {
        return !number_of_result(line.text).empty() || line.text.starts_with("Start ") ||
               line.text.contains("% tests passed");
      });
    }
    test.place = place_in(test.message);
    if (!test.place.empty() && test.message.contains(test.place + ":"))
      test.message = std::string(after(test.message, test.place + ":"));
    if (test.message.find_first_not_of('\n') == std::string::npos)
      test.message = before(text.substr(text.rfind('(') + 1), ")");
  }
}

}  // namespace

std::vector<FailedTest> read_printed(std::string_view text) {
  const std::string plain = without_colours(text);
  std::vector<PrintedLine> lines;
  for (const auto part : std::views::split(plain, '\n')) {
    std::string_view line(part);
    line = line.substr(0, line.find_last_not_of(" \r") + 1);
    const std::size_t indent = std::min(line.size(), line.find_first_not_of(" \t"));
    lines.push_back({indent, line.substr(indent)});
  }
  Tests tests = GoReader(lines).tests;
  for (const auto read : {read_cargo, read_node, read_junit_console, read_ctest})
    read(lines, tests);
  return tests;
}

}  // namespace plumbline::test_results
