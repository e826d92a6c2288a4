#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/base/time.h"
#include "reports/trace_reader.h"
#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// A point in a run, as an option gives it. Neither member is set if the option was left out.
struct RunPoint {
  std::optional<std::uint64_t> event;
  std::optional<TrueTime> time;
};

// "81234" is an event, "12.05s" or "350ms" a time. `option` is for the error.
Result<RunPoint> parse_run_point(const std::string& option, const std::string& text);

// Which lines of a trace `replay` prints.
class LineFilter {
 public:
  void add_options(CLI::App& command);
  // Call this after the command line was read, and before choose_lines().
  Status parse();
  bool is_given() const {
    return !(nodes_.empty() && from_text_.empty() && to_text_.empty() && grep_.empty());
  }

  // All lines that the options choose. Without any option, the last ones up to `end`.
  // Errors: kInvalid if the run has no such node.
  Result<std::vector<std::string>> choose_lines(const reports::Trace& trace, TrueTime end) const;

 private:
  std::vector<std::string> nodes_;
  std::string from_text_;
  std::string to_text_;
  std::string grep_;
  RunPoint from_;
  RunPoint to_;
  std::function<bool(const std::string&)> matches_;
};

}  // namespace plumbline::cli
