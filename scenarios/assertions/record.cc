#include "scenarios/assertions/record.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/base/json/json.h"

namespace plumbline::assertions {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kIdBytesMax = 1'000;
constexpr std::size_t kDetailBytesMax = 1'000;
constexpr int kDepthMax = 32;  // of what is kept, because printing it recurses
constexpr double kStopSecondsMax = 1e6;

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
  return found;
}

}  // namespace

Record parse_record(std::string_view line) {
  const Json record = parse_json_text<Json>(
      line, [](int depth, Json::parse_event_t, const Json&) { return depth <= kDepthMax; });
  if (!record.is_object())
    return Malformed{"it is no object of JSON; write each record on one line, as `jq -c` does"};
  if (record.contains("antithesis_assert")) return parse_assertion(record["antithesis_assert"]);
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
