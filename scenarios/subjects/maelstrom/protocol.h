#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "nodes/base/result.h"
#include "reports/json_fields.h"
#include "scenarios/subjects/common/failures/stopped.h"

// The lines of Maelstrom's protocol, and of lockstep: docs/testing/node-protocol.md.
namespace plumbline::programs {

using reports::Json;
using reports::member;
using reports::text_in;

struct Message {
  std::string src;
  std::string dest;
  Json body;
};

// The last line of a step.
struct Done {
  std::optional<std::int64_t> wake_ns = {};
  std::string role = {};
  std::optional<std::int64_t> term = {};
  std::vector<std::string> probes = {};
  std::string unfinished = {};  // output that lacks its newline
  bool is_of_supervisor = false;
  std::vector<std::string> inputs = {};  // the paths that the program has used for the first time
  std::string calls = {};                // for `replay --strace`
  std::vector<sim::Preemption> preemptions = {};
};

using Line = std::variant<Message, Done, Stopped>;

// Errors: kInvalid, with the rest of a sentence about the node that wrote the line.
Result<Line> parse_line(std::string_view text);
// REQUIRES: line_of() made the text.
Message parse_message(std::string_view text);
std::string line_of(const Message& message);
// Adds the members of `step`, such as the clocks, after those of the message, which may be empty.
std::string step_line(std::string_view message, const Json& step);

// Whether the word is an integer that needs more than 64 bits.
bool is_long_integer(std::string_view word);
// Unlike the library's dump(), it restores the integers of more than 64 bits that a line had.
std::string text_of(const Json& value);
// Short and without control characters, for a sentence.
std::string excerpt_of(std::string_view text);
// A name that can be part of a Key.
std::string label_of(std::string_view name);
std::optional<std::int64_t> integer_of(const Json& value);

enum ErrorCode {
  kNotSupported = 10,
  kMalformedRequest = 12,
  kCrash = 13,
  kKeyDoesNotExist = 20,
  kPreconditionFailed = 22,
};
// Whether a request with this error has certainly had no effect.
bool is_definite(std::int64_t code);
Json error_body(ErrorCode code, const std::string& text);
Message reply_to(const Message& request, Json body);

}  // namespace plumbline::programs
