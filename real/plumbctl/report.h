#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "nodes/base/bytes.h"
#include "real/plumbctl/outcome.h"
#include "real/plumbctl/text.h"

namespace plumbline::ctl {

// What a command has to say.
struct Report {
  Outcome outcome = Outcome::kDone;
  // When done, it goes to standard output as it is; otherwise it is one line that says what failed
  // and what to do, for standard error.
  std::string text;
  // For --format json, beside `outcome` and `message`.
  nlohmann::ordered_json fields = nlohmann::ordered_json::object();
  // The text is a stored value: on a terminal its control characters are escaped.
  bool is_value = false;
  // The command has printed all of its output itself.
  bool is_printed = false;
  // Unless done: what goes to standard output all the same, as text.
  std::string details = {};
};

// Returns the report of `command`, or that of the Failure that it throws.
Report reported(const auto& command) {
  try {
    return command();
  } catch (const Failure& failure) {
    return {failure.outcome, failure.message};
  } catch (const nlohmann::json::exception& error) {
    return {Outcome::kUnknown, "the server's answer cannot be read: " + printable(error.what())};
  }
}

// Prints it; returns the exit code of the program.
int print(const Report& report, bool json);

}  // namespace plumbline::ctl
