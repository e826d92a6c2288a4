#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::reports {

// Joins files of JSON lines: results.jsonl, or campaigns.jsonl. The order, the grouping and
// repetitions of the files do not change the result.
//
// Records of one run with one trace hash become one line. Those with different hashes all stay, so
// that the reports show them. A run that the machine stopped stays only if no other record of it
// exists.
class LineMerger {
 public:
  // The commands that replay runs are rewritten to name this output directory.
  explicit LineMerger(std::string out) : out_(std::move(out)) {}

  // Returns a sentence for each of the first damaged lines, which are left out.
  std::vector<std::string> add(std::string_view text, const std::string& file_name);
  std::string text() const;

 private:
  std::string out_;
  // By run and trace hash. Lines that are not about a run are their own key.
  std::map<std::string, std::map<std::string, std::string>> lines_;
};

// "PROGRAM replay OUT/runs/NAME/run.json" with another OUT. Other commands stay as they are.
std::string replay_in(const std::string& out, const std::string& command);

}  // namespace plumbline::reports
