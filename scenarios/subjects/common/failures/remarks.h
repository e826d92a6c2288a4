#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/run/run_result.h"

namespace plumbline::programs {

// What the supervisor has refused the programs of a run, or has noticed about them. A refused call
// is often the cause of a failure, and long before the end of the log.
class Remarks {
 public:
  void add(const std::string& node, std::string_view text);
  // Adds the supervisor's lines in the stderr of a Maelstrom node, and returns the node's own.
  std::string take_from(const std::string& node, std::string_view log);

  // Adds them to the cautions of a run that has not passed. The sentence of a crash or of a
  // failure of liveness also gets its likely cause.
  void add_to(scenarios::RunResult& result) const;
  // The text of a failed start, with its likely cause, and each remark on a line of its own.
  // `node` is the one that has failed, if that is known.
  std::string explain(const std::string& text, const std::string& node = "") const;
  // Adds the file of the run that has all of them, if there are any.
  void add_file(std::map<std::string, std::string>& files) const;

 private:
  struct Remark {
    std::string text;
    std::set<std::string> nodes;
  };

  std::string with_likely_cause(const std::string& text, const std::string& node) const;
  std::vector<std::string> sentences(std::size_t count_max) const;

  std::vector<Remark> remarks_;  // in the order of their first times
};

}  // namespace plumbline::programs
