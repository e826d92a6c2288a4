#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "nodes/base/time.h"
#include "reports/run/trace_reader.h"
#include "scenarios/cli/commands.h"

namespace plumbline::cli {

// A point in a run, as an option gives it. Neither member is set if the option was left out.
struct RunPoint {
  std::optional<std::uint64_t> event;
  std::optional<TrueTime> time;
};

// "81234" is an event, "12.05s" or "350ms" a time. `option` is for the error.
Result<RunPoint> parse_run_point(const std::string& option, const std::string& text);

struct ChosenLine {
  std::uint64_t event = 0;
  std::string text;
};

// Which lines of a trace `replay` prints.
class LineFilter {
 public:
  void add_options(CLI::App& command);
  // Call this after the command line was read, and before choose_lines().
  Status parse();
  bool is_given() const {
    return !(nodes_.empty() && from_text_.empty() && to_text_.empty() && grep_.empty() &&
             straced_.empty());
  }
  const std::vector<std::string>& straced_nodes() const { return straced_; }
  bool includes(const RunPoint& point) const;
  bool matches(const std::string& line) const { return matches_(line); }

  // All lines that the options choose. Without any option, the last ones up to `end`. The
  // `calls` of --strace come in place of the trace's lines, or between those of --node.
  // Errors: kInvalid if the run has no such node.
  Result<std::vector<std::string>> choose_lines(const reports::Trace& trace, TrueTime end,
                                                std::vector<ChosenLine> calls = {}) const;

 private:
  std::vector<std::string> nodes_;
  std::vector<std::string> straced_;
  std::string from_text_;
  std::string to_text_;
  std::string grep_;
  RunPoint from_;
  RunPoint to_;
  std::function<bool(const std::string&)> matches_;
};

}  // namespace plumbline::cli
