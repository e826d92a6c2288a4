#include <expat.h>

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/common/test_results/place.h"

namespace plumbline::test_results {
namespace {

constexpr std::size_t kCaseTextBytesMax = 1 << 20;
constexpr std::size_t kSuitePathBytesMax = 1'000;
constexpr std::size_t kChunkBytes = 1 << 20;

std::string attribute(const XML_Char** attributes, std::string_view name) {
  for (; *attributes != nullptr; attributes += 2) {
    if (name == attributes[0]) return attributes[1];
  }
  return "";
}

// Collects the failed cases while Expat walks through one document.
class JunitReader {
 public:
  void begin(std::string_view element, const XML_Char** attributes) {
    if (!is_report_) is_report_ = element == "testsuites" || element == "testsuite";
    if (element == "testsuite") {
      suite_starts_.push_back(suites_.size());
      if (suites_.size() < kSuitePathBytesMax)
        suites_ += attribute(attributes, "name").substr(0, kSuitePathBytesMax) + ".";
    } else if (element == "testcase") {
      begin_case(attributes);
    } else if (element == "skipped" && open_) {
      open_->is_skipped = true;
    } else if ((element == "failure" || element == "error") && open_ && !open_->has_failed) {
      open_->has_failed = is_in_failure_ = true;
      open_->message = attribute(attributes, "message");
    }
  }

  void end(std::string_view element) {
    is_in_failure_ = false;
    if (element == "testsuite") {
      suites_.resize(suite_starts_.back());
      suite_starts_.pop_back();
    } else if (element == "testcase" && open_) {
      if (open_->has_failed && !open_->is_skipped) failed_.push_back(std::move(*open_));
      open_.reset();
    }
  }

  void add_text(std::string_view text) {
    if (is_in_failure_ && open_->text.size() < kCaseTextBytesMax) open_->text += text;
  }

  bool is_report() const { return is_report_ == true; }

  // Most runners repeat the suite in the class, so only an ambiguous name gets its suites.
  std::vector<FailedTest> failed_tests() const {
    std::vector<FailedTest> tests;
    for (const Case& one : failed_) {
      const bool is_ambiguous = suites_by_name_.at(one.name).size() > 1;
      tests.push_back({(is_ambiguous ? one.suites : "") + one.name,
                       place_in(one.text + "\n" + one.message, one.hint),
                       one.message.empty() ? one.text : one.message});
    }
    return tests;
  }

 private:
  struct Case {
    std::string name;
    std::string suites;
    std::string hint;  // see place_in()
    std::string message = {};
    std::string text = {};
    bool has_failed = false;
    bool is_skipped = false;
  };

  void begin_case(const XML_Char** attributes) {
    const std::string group = attribute(attributes, "classname");
    std::string name = attribute(attributes, "name");
    if (name.empty()) name = "(unnamed)";
    if (!group.empty() && group != name) name.insert(0, group + ".");
    const std::string file = attribute(attributes, "file");
    std::vector<std::string>& suites = suites_by_name_[name];
    if (suites.empty() || (suites.size() == 1 && suites.front() != suites_))
      suites.push_back(suites_);
    open_ = Case{name, suites_, file.empty() ? group : file + ":" + attribute(attributes, "line")};
    is_in_failure_ = false;
  }

  std::optional<bool> is_report_;  // by its first element
  std::string suites_;             // the open ones, each with a dot after it
  std::vector<std::size_t> suite_starts_;
  std::map<std::string, std::vector<std::string>> suites_by_name_;  // the first two of each case
  std::optional<Case> open_;
  bool is_in_failure_ = false;  // only with an open case
  std::vector<Case> failed_;
};

}  // namespace

// Expat loads no external entity, and limits the expansion of the others.
std::vector<FailedTest> read_junit(std::string_view text) {
  JunitReader reader;
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
      XML_ParserCreate(nullptr), XML_ParserFree);
  XML_SetUserData(parser.get(), &reader);
  XML_SetElementHandler(
      parser.get(),
      [](void* self, const XML_Char* name, const XML_Char** attributes) {
        static_cast<JunitReader*>(self)->begin(name, attributes);
      },
      [](void* self, const XML_Char* name) { static_cast<JunitReader*>(self)->end(name); });
  XML_SetCharacterDataHandler(parser.get(), [](void* self, const XML_Char* bytes, int size) {
    static_cast<JunitReader*>(self)->add_text({bytes, static_cast<std::size_t>(size)});
  });
  bool is_valid = true;
  while (is_valid && !text.empty()) {
    const std::string_view chunk = text.substr(0, kChunkBytes);
    text.remove_prefix(chunk.size());
    is_valid = XML_Parse(parser.get(), chunk.data(), static_cast<int>(chunk.size()),
                         text.empty() ? 1 : 0) == XML_STATUS_OK;
  }
  if (!reader.is_report()) return {};
  std::vector<FailedTest> tests = reader.failed_tests();
  if (!is_valid) {
    tests.push_back({"(unreadable report)", "",
                     "line " + std::to_string(XML_GetCurrentLineNumber(parser.get())) +
                         " of the JUnit XML: " + XML_ErrorString(XML_GetErrorCode(parser.get()))});
  }
  return tests;
}

}  // namespace plumbline::test_results
