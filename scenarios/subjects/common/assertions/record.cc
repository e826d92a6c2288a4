#include "scenarios/subjects/common/assertions/record.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "nodes/base/utf8.h"

namespace plumbline::assertions {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kIdBytesMax = 1'000;
constexpr std::size_t kDetailBytesMax = 1'000;
constexpr int kDepthMax = 32;  // of what is kept, because printing it recurses
constexpr double kStopSecondsMax = 1e6;
constexpr std::size_t kEndsTriedMax = 64;  // an SDK writes about ten members after the details
constexpr std::string_view kBlanks = " \t\r\n";
constexpr const char* kAssertName = "antithesis_assert";
constexpr const char* kRawDetails = "details as text";  // a member that only this file adds

const Json& field(const Json& object, const char* name) {
  static const Json kAbsent;
  const auto found = object.find(name);
  return found == object.end() ? kAbsent : *found;
}

// Cuts between two characters of UTF-8.
std::string cut(std::string text, std::size_t size) {
  if (text.size() <= size) return text;
  while (size > 0 && (text[size] & 0xc0) == 0x80) --size;
  return text.substr(0, size) + "...";
}

std::string text_of(const Json& value) {
  return value.is_string() ? cut(value.get<std::string>(), kIdBytesMax) : "";
}

std::string location_in(const Json& location) {
  const std::string file = text_of(field(location, "file"));
  const Json& line = field(location, "begin_line");
  const bool has_line = !file.empty() && line.is_number_unsigned() && line != 0;
  return has_line ? file + ":" + dump_json_lossy(line) : file;
}

Record parse_assertion(const Json& fields) {
  using enum Assertion::Type;
  Assertion found{.id = text_of(field(fields, "id"))};
  if (found.id.empty()) found.id = text_of(field(fields, "message"));
  if (found.id.empty()) return Malformed{R"(the assertion has no name; give it an "id")"};
  if (const Json& type = field(fields, "assert_type"); type == "sometimes") {
    found.type = kSometimes;
  } else if (type == "reachability") {
    found.type = kReachability;
  } else if (type != "always" && !type.is_null()) {
    return Malformed{R"("assert_type" must be "always", "sometimes" or "reachability")"};
  }
  for (const auto& [name, flag] : {std::pair("must_hit", &found.must_hit),
                                   {"hit", &found.is_hit},
                                   {"condition", &found.condition}}) {
    const Json& value = field(fields, name);
    const bool is_needed = flag == &found.condition && found.is_hit && found.type != kReachability;
    if (value.is_boolean()) {
      *flag = value.get<bool>();
    } else if (is_needed || !value.is_null()) {
      return Malformed{'"' + std::string(name) + "\" must be true or false, without quotes"};
    }
  }
  found.location = location_in(field(fields, "location"));
  if (const Json& details = field(fields, "details"); !details.empty())
    found.details = cut(dump_json_lossy(details), kDetailBytesMax);
  if (const Json& raw = field(fields, kRawDetails); raw.is_string())
    found.details = cut(raw.get<std::string>(), kDetailBytesMax);
  return found;
}

// Bytes that JSON forbids in a string become text, such as \xff.
Json parse_any_bytes(std::string_view text) {
  std::string allowed;
  while (!text.empty()) {
    const std::string_view character =
        text.substr(0, std::max<std::size_t>(1, character_bytes(text)));
    if (character == "\t" || character == "\n" || character == "\r") {
      allowed += ' ';
    } else if (character_bytes(text) == 0 || static_cast<unsigned char>(character[0]) < ' ') {
      allowed += "\\\\x" + to_hex(character);
    } else {
      allowed += character;
    }
    text.remove_prefix(character.size());
  }
  return parse_json_text<Json>(
      allowed, [](int depth, Json::parse_event_t, const Json&) { return depth <= kDepthMax; });
}

// Where the value of the first member "details" begins, or npos.
std::size_t find_details(std::string_view line) {
  constexpr std::string_view kName = R"("details")";
  for (std::size_t at = 0; (at = line.find(kName, at)) != std::string_view::npos;) {
    at = line.find_first_not_of(kBlanks, at + kName.size());
    if (at != std::string_view::npos && line[at] == ':') return at + 1;
  }
  return std::string_view::npos;
}

// The commas near the end of the text, the earliest first, at which further members may begin.
std::vector<std::size_t> find_ends_of_details(std::string_view text) {
  std::vector<std::size_t> ends;
  for (std::size_t at = text.size(); at-- > 0 && ends.size() < kEndsTriedMax;) {
    if (text[at] != ',') continue;
    const std::size_t next = text.find_first_not_of(kBlanks, at + 1);
    if (next != std::string_view::npos && text[next] == '"') ends.push_back(at);
  }
  std::ranges::reverse(ends);
  return ends;
}

// Takes the details as plain text, up to the first place from which the rest is valid. If there is
// none, they are the last member, or the line ends within them.
Json parse_around_details(std::string_view line) {
  const std::size_t begin = find_details(line);
  if (begin == std::string_view::npos) return {};
  const std::string head = std::string(line.substr(0, begin)) + "null";
  std::string_view details = line.substr(begin);
  std::string_view tail = "}}";
  for (const std::size_t end : find_ends_of_details(details)) {
    if (!parse_any_bytes(R"({"":{"":0)" + std::string(details.substr(end))).is_object()) continue;
    tail = details.substr(end);
    break;
  }
  if (details.ends_with(tail)) details.remove_suffix(tail.size());
  details.remove_prefix(std::min(details.size(), details.find_first_not_of(kBlanks)));
  Json record = parse_any_bytes(head + std::string(tail));
  if (record.is_object() && field(record, kAssertName).is_object())
    record[kAssertName][kRawDetails] = for_terminal(details.substr(0, 2 * kDetailBytesMax));
  return record;
}

}  // namespace

bool may_be_failure(std::string_view line) {
  const Record record = parse_record(line);
  if (const auto* const assertion = std::get_if<Assertion>(&record)) return assertion->fails();
  return std::holds_alternative<Malformed>(record) &&
         line.find(kAssertName) != std::string_view::npos;
}

std::string describe_failure(std::string_view line) {
  const Record record = parse_record(line);
  const auto* const failed = std::get_if<Assertion>(&record);
  std::string text =
      failed == nullptr
          ? "a malformed assertion (" + std::get<Malformed>(record).problem + ")"
          : "the failed assertion \"" + failed->id + '"' +
                (failed->details.empty() ? "" : " (details: " + failed->details + ")");
  std::ranges::replace(text, '\n', ' ');
  return for_terminal(text);
}

Record parse_record(std::string_view line) {
  Json record = parse_any_bytes(line);
  if (!record.is_object()) record = parse_around_details(line);
  if (!record.is_object())
    return Malformed{"it is no object of JSON; write each record on one line, as `jq -c` does"};
  if (record.contains(kAssertName)) return parse_assertion(record[kAssertName]);
  if (field(field(record, "antithesis_setup"), "status") == "complete") return SetupComplete{};
  if (record.contains("antithesis_setup"))
    return Malformed{R"(write {"antithesis_setup": {"status": "complete"}})"};
  if (!record.contains("plumbline_stop_faults"))
    return OtherEvent{record.empty() ? "" : cut(record.begin().key(), kIdBytesMax)};
  const Json& seconds = record["plumbline_stop_faults"];
  if (!seconds.is_number() || seconds < 0)
    return Malformed{"the time without faults must be a number of seconds, and not negative"};
  return StopFaults{microseconds(
      static_cast<std::int64_t>(std::min(seconds.get<double>(), kStopSecondsMax) * 1e6))};
}

}  // namespace plumbline::assertions
