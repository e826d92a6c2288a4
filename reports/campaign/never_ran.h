#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "reports/campaign/suite.h"

namespace plumbline::reports {

// The functions of the programs that no seed of a campaign has called.
//
// Each line of functions.jsonl has what one command has seen in its seeds. A line counts while the
// campaign has the result of one of them. A function has run if any line says so, of any module.
//
// Invariant: each text says for how many of the campaign's seeds it holds.
class NeverRan {
 public:
  static constexpr const char* kFile = "never-ran.txt";
  // How a line names its seeds. A seed that runs again gets another key.
  static std::set<std::string> keys_of(const SuiteSummary& summary);

  NeverRan(std::string_view lines, const SuiteSummary& summary);

  // Each is empty if no function is known. `path` is that of the file.
  std::string terminal_text(const std::string& path) const;
  std::string file_text() const;
  std::string html() const;

 private:
  struct Function {
    std::string name;
    std::uint64_t bytes = 0;
  };
  struct Group {
    std::string source;
    std::vector<Function> named = {};  // that never ran, the largest first
    std::uint64_t bytes = 0;           // of those
    std::uint64_t count = 0;           // also of those that ran
  };

  std::string headline_;
  std::vector<Group> groups_;  // with the most bytes first
};

}  // namespace plumbline::reports
