#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "nodes/base/time.h"

// The lines of JSON that programs write by the convention of Antithesis.
namespace plumbline::assertions {

struct Assertion {
  enum class Type { kAlways, kSometimes, kReachability };

  std::string id;
  Type type = Type::kAlways;
  bool must_hit = true;
  bool is_hit = true;  // otherwise the record only declares the assertion
  bool condition = false;
  std::string location = {};  // "main.go:12"; may be empty
  std::string details = {};   // as a rule JSON; perhaps cut short, or empty
  std::string reason = {};    // of a test command; each one is a failure of its own

  // Whether this record fails its run.
  bool fails() const {
    return is_hit &&
           (type == Type::kAlways ? !condition : type == Type::kReachability && !must_hit);
  }
};
struct SetupComplete {};
struct StopFaults {
  Duration duration;
};
// Guidance, the version of an SDK, or an event of the program.
struct OtherEvent {
  std::string name;
};
struct Malformed {
  std::string problem;  // what is wrong, and what to write
};

using Record = std::variant<Assertion, SetupComplete, StopFaults, OtherEvent, Malformed>;

// Details never decide what a record is: they may be no JSON, or may be cut short.
Record parse_record(std::string_view line);

// Whether the line is a failed assertion, or is malformed and may have been meant as one.
bool may_be_failure(std::string_view line);
// For such a line: `the failed assertion "x" (details: 7)`, without control characters.
std::string describe_failure(std::string_view line);

}  // namespace plumbline::assertions
