#include "scenarios/subjects/maelstrom/protocol.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "reports/text.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::programs {
namespace {

// The library copies and prints values by recursion, also on the small stacks of tasks.
constexpr int kDepthMax = 100;
// The library would round an integer of more than 64 bits, so it gets a string that begins so.
constexpr std::string_view kLongInteger = R"("\u0000integer )";

// A string, a number, or one other character.
std::string_view first_token(std::string_view text) {
  if (text[0] != '"')
    return text.substr(0, std::max<std::size_t>(1, text.find_first_not_of("0123456789+-.eE")));
  std::size_t end = 1;
  while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
  return text.substr(0, end + 1);
}

// Returns nothing if the text is nested too deeply.
std::optional<Json> parse_exactly(std::string_view text) {
  std::string wrapped;
  for (int depth = 0; !text.empty();) {
    const std::string_view token = first_token(text);
    text.remove_prefix(token.size());
    if (token == "]" || token == "}") --depth;
    if ((token == "[" || token == "{") && ++depth > kDepthMax) return std::nullopt;
    if (is_long_integer(token) && !text.starts_with(':')) {
      wrapped.append(kLongInteger).append(token) += '"';
    } else {
      wrapped += token;
    }
  }
  return parse_json_text(wrapped);
}

// The parser's column and reason, without its copy of the text.
std::string syntax_error_of(std::string_view text) {
  try {
    parse_json_or_throw(text);
  } catch (const Json::exception& error) {
    const std::string_view what = error.what();
    const std::size_t column = what.find("column");
    const std::size_t begin = column == what.npos ? what.find(' ') + 1 : column;
    return reports::shortened(what.substr(begin, what.find("; last read") - begin), 200);
  }
  return {};
}

std::vector<std::string> inputs_in(const Json& json) {
  std::vector<std::string> paths;
  for (const Json& path : member(json, "inputs")) {
    if (path.is_string()) paths.push_back(decode_percent_leniently(path.get<std::string>()));
  }
  return paths;
}

// Only the supervisor writes this member, but a lockstep node could print anything.
std::vector<sim::Preemption> preemptions_in(const Json& json) {
  std::vector<sim::Preemption> all;
  for (const Json& one : member(json, "preempted")) {
    if (!one.is_array() || one.size() != 5 || !one[3].is_string() || !one[4].is_string()) continue;
    const auto number = [&](std::size_t i) { return integer_of(one[i]).value_or(0); };
    all.push_back({static_cast<std::uint32_t>(number(0)), static_cast<int>(number(1)), number(2),
                   one[3], one[4]});
  }
  return all;
}

std::string text_at(const Json& row, std::size_t index) {
  return row[index].is_string() ? decode_percent_leniently(row[index].get<std::string>()) : "";
}

// Likewise.
frames::Stacks stacks_in(const Json& json) {
  frames::Stacks all;
  for (const Json& one : member(json, "stacks")) {
    if (!one.is_array() || one.size() != 6) continue;
    all.push_back({text_at(one, 0), text_at(one, 1), {}, text_at(one, 2), one[3] == true});
    all.back().blame = static_cast<frames::Blame>(integer_of(one[5]).value_or(0));
    for (const Json& row : one[4]) {
      if (!row.is_array() || row.size() != 4) continue;
      all.back().frames.push_back(
          {text_at(row, 0), text_at(row, 1), text_at(row, 2), row[3] == true});
    }
  }
  return all;
}

std::optional<Done> done_of(const Json& json) {
  Done done{.wake_ns = integer_of(member(json, "wake_ns")),
            .role = label_of(text_in(json, "role")),
            .term = integer_of(member(json, "term")),
            .unfinished = text_in(json, "unfinished"),
            .is_of_supervisor = json.contains("supervised"),
            .inputs = inputs_in(json),
            .calls = text_in(json, "strace"),
            .preemptions = preemptions_in(json)};
  if (!done.wake_ns && !member(json, "wake_ns").is_null()) return std::nullopt;
  if (!done.term && !member(json, "term").is_null()) return std::nullopt;
  for (const Json& probe : member(json, "probes")) {
    if (!probe.is_string()) return std::nullopt;
    done.probes.push_back(label_of(probe.get<std::string>()));
  }
  return done;
}

Message message_of(Json json) {
  return {text_in(json, "src"), text_in(json, "dest"), std::move(json["body"])};
}

}  // namespace

Result<Line> parse_line(std::string_view text) {
  const auto refuse = [&](const std::string& what, const std::string& advice) {
    return Error{Errc::kInvalid, "wrote " + what + " (" + excerpt_of(text) + "); " + advice};
  };
  std::optional<Json> json = parse_exactly(text);
  if (!json) return refuse("JSON that is nested too deeply", "use at most 100 levels");
  if (json->is_discarded() && text.starts_with('{')) {
    return refuse("a line that is no JSON object",
                  syntax_error_of(text) + "; write each message as one line of JSON in UTF-8");
  }
  if (!json->is_object()) {
    return refuse("a line that is no JSON object",
                  "print one message on each line of stdout, and all other text to stderr");
  }
  if (member(*json, "src").is_string() && member(*json, "dest").is_string() &&
      member(*json, "body").is_object())
    return Line(message_of(std::move(*json)));
  if (json->contains("stopped"))
    return Line(Stopped{text_in(*json, "stopped"), text_in(*json, "text"), inputs_in(*json),
                        text_in(*json, "strace"), preemptions_in(*json), stacks_in(*json)});
  if (member(*json, "done") != true)
    return refuse("an incomplete message", "give it the strings src and dest, and the object body");
  if (std::optional<Done> done = done_of(*json)) return Line(std::move(*done));
  return refuse("a wrong end of a step", "wake_ns and term must be integers, and probes strings");
}

Message parse_message(std::string_view text) { return message_of(*parse_exactly(text)); }

std::string line_of(const Message& message) {
  return R"({"src":)" + dump_json_lossy(Json(message.src)) + R"(,"dest":)" +
         dump_json_lossy(Json(message.dest)) + R"(,"body":)" + text_of(message.body) + "}";
}

std::string step_line(std::string_view message, const Json& step) {
  if (message.empty()) return text_of(step) + "\n";
  message.remove_suffix(1);
  return std::string(message) + "," + text_of(step).substr(1) + "\n";
}

bool is_long_integer(std::string_view word) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(word.begin(), word.end(), number);
  return error == std::errc::result_out_of_range && end == word.end() && !word.starts_with('0') &&
         !word.starts_with("-0");
}

std::string text_of(const Json& value) {
  std::string dumped = dump_json_lossy(value);
  if (dumped.find(kLongInteger) == std::string::npos) return dumped;
  std::string text;
  for (std::string_view rest = dumped; !rest.empty();) {
    std::string_view token = first_token(rest);
    rest.remove_prefix(token.size());
    if (token.starts_with(kLongInteger) && !rest.starts_with(':')) {
      const auto digits = token.substr(kLongInteger.size(), token.size() - kLongInteger.size() - 1);
      if (is_long_integer(digits)) token = digits;
    }
    text += token;
  }
  return text;
}

std::string excerpt_of(std::string_view text) {
  return reports::plain(reports::shortened(inputs::masked(text), 160));
}

std::string label_of(std::string_view name) {
  std::string label = inputs::masked(name).substr(0, 60);
  std::ranges::replace_if(
      label, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.' && c != '-'; }, '_');
  return label;
}

std::optional<std::int64_t> integer_of(const Json& value) {
  return value.is_number_integer() ? std::optional(value.get<std::int64_t>()) : std::nullopt;
}

bool is_definite(std::int64_t code) {
  constexpr std::int64_t kDefinite[] = {1, 10, 11, 12, 14, 20, 21, 22, 30};
  return std::ranges::count(kDefinite, code) > 0;
}

Json error_body(ErrorCode code, const std::string& text) {
  return {{"type", "error"}, {"code", code}, {"text", text}};
}

Message reply_to(const Message& request, Json body) {
  if (request.body.contains("msg_id")) body["in_reply_to"] = request.body["msg_id"];
  return {request.dest, request.src, std::move(body)};
}

}  // namespace plumbline::programs
