#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/common/test_results/place.h"

namespace plumbline::test_results {
namespace {

constexpr std::size_t kTapNameBytesMax = 1'000;
constexpr std::string_view kDigits = "0123456789";

std::string_view after_any(std::string_view text, std::string_view letters) {
  return text.substr(std::min(text.size(), text.find_first_not_of(letters)));
}

// Reads a stream line by line. A subtest is indented, and comes before the line of its parent.
class TapReader {
 public:
  explicit TapReader(std::string_view text) : rest_(text) {
    while (!rest_.empty()) {
      const Line line = take_line();
      if (line.text == "ok" || line.text.starts_with("ok ")) read_result(line, true);
      if (line.text == "not ok" || line.text.starts_with("not ok ")) read_result(line, false);
      if (line.indent == 0) read_frame(line.text);
    }
  }

  std::vector<FailedTest> failed_tests() const {
    if (!is_tap_) return {};
    std::vector<FailedTest> tests;
    for (const Failed& one : failed_) {
      tests.push_back(one.test);
      // The tests of several files may have the same names.
      if (!one.file.empty() && !one.test.name.starts_with(one.file))
        tests.back().name.insert(0, one.file + "/");
    }
    if (!tests.empty() && (!has_plan_ || results_ < planned_))
      tests.push_back({"(missing tests)", "", "the TAP output ends before its last test"});
    return tests;
  }

 private:
  struct Line {
    std::size_t indent;
    std::string_view text;
  };
  struct Failed {
    FailedTest test;
    std::string file;
    std::size_t indent;  // of the outermost test that its name has so far
  };
  struct Details {
    std::string location;
    std::string message;
    std::string text;
  };

  Line peek_line() const {
    std::string_view whole = rest_.substr(0, rest_.find('\n'));
    whole = whole.substr(0, whole.find_last_not_of(" \r") + 1);
    const std::string_view text = after_any(whole, " ");
    return {whole.size() - text.size(), text};
  }

  Line take_line() {
    const Line line = peek_line();
    rest_.remove_prefix(std::min(rest_.size() - 1, rest_.find('\n')) + 1);
    return line;
  }

  void read_frame(std::string_view line) {
    if (line.starts_with("TAP version ")) is_tap_ = true;
    std::uint32_t count = 0;
    if (!line.starts_with("1..") ||
        std::from_chars(line.data() + 3, line.data() + line.size(), count).ec != std::errc())
      return;
    is_tap_ = has_plan_ = true;
    planned_ += count;
  }

  // Returns the description, and whether a directive says that the result does not count.
  static std::pair<std::string, bool> describe(std::string_view text) {
    std::string name;
    for (; !text.empty(); text.remove_prefix(1)) {
      if (text.starts_with("\\#") || text.starts_with("\\\\")) {
        text.remove_prefix(1);
      } else if (text.front() == '#' && (name.empty() || name.back() == ' ')) {
        break;
      }
      name += text.front();
    }
    std::string directive(after_any(text, "# ").substr(0, 4));
    for (char& c : directive) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    name.erase(name.find_last_not_of(' ') + 1);
    if (name.starts_with('/')) name.erase(0, name.rfind('/') + 1);  // a whole file is one test
    return {name.substr(0, kTapNameBytesMax), directive == "todo" || directive == "skip"};
  }

  // The block of YAML or the comments after a result. A line in that block is never a result.
  Details read_details() {
    Details details;
    while (peek_line().text.starts_with('#') && !peek_line().text.starts_with("# Subtest")) {
      const std::string_view comment = after_any(take_line().text, "# ");
      if (details.message.empty()) details.message = comment;
      details.text.append(comment) += '\n';
    }
    if (peek_line().text != "---") return details;
    const std::size_t indent = take_line().indent;
    while (!rest_.empty() && (peek_line().indent >= indent || peek_line().text.empty())) {
      const Line line = take_line();
      const std::string_view key = line.indent == indent ? line.text : "";
      if (key == "...") break;
      const std::string_view value = key.substr(key.find(' ') + 1);
      if (key.starts_with("error: ") || key.starts_with("message: "))
        details.message =
            value.starts_with('|') || value.starts_with('>') ? peek_line().text : value;
      (key.starts_with("location: ") ? details.location : details.text).append(line.text) += '\n';
    }
    return details;
  }

  void read_result(const Line& line, bool has_passed) {
    results_ += line.indent == 0 ? 1 : 0;
    const std::string_view numbered = after_any(line.text.substr(has_passed ? 2 : 6), " ");
    const std::string_view number = numbered.substr(0, numbered.find_first_not_of(kDigits));
    auto [name, is_excused] = describe(after_any(numbered.substr(number.size()), " -"));
    if (name.empty()) name = "test " + std::string(number.substr(0, kDigits.size()));
    Details details = read_details();
    auto child = failed_.end();
    while (child != failed_.begin() && std::prev(child)->indent > line.indent) --child;
    if (has_passed || is_excused) return void(failed_.erase(child, failed_.end()));
    if (child == failed_.end()) {
      const std::string declared = place_in(details.location);
      return failed_.push_back(
          {{name, place_in(details.text, declared), std::move(details.message)},
           declared.substr(0, declared.rfind(':')),
           line.indent});
    }
    for (; child != failed_.end(); ++child) {
      if (child->test.name.size() < kTapNameBytesMax) child->test.name.insert(0, name + "/");
      child->indent = line.indent;
    }
  }

  std::string_view rest_;
  bool is_tap_ = false;
  bool has_plan_ = false;
  std::uint64_t planned_ = 0;
  std::uint64_t results_ = 0;
  std::vector<Failed> failed_;
};

}  // namespace

std::vector<FailedTest> read_tap(std::string_view text) { return TapReader(text).failed_tests(); }

}  // namespace plumbline::test_results
