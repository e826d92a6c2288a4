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
  struct Arguments {
    std::vector<std::string> nodes;
    std::string from;
    std::string to;
    std::string grep;

    void add_to(CLI::App& command);
    bool any() const { return !(nodes.empty() && from.empty() && to.empty() && grep.empty()); }
  };

  static Result<LineFilter> parse(const Arguments& arguments);

  // All lines that the options choose. Without any option, the last ones up to `end`.
  // Errors: kInvalid if the run has no such node.
  Result<std::vector<std::string>> choose_lines(const reports::Trace& trace, TrueTime end) const;

 private:
  Arguments arguments_;
  RunPoint from_;
  RunPoint to_;
  std::function<bool(const std::string&)> matches_;
};

}  // namespace plumbline::cli
