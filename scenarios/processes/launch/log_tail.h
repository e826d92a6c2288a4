#pragma once

#include <fstream>
#include <functional>
#include <map>
#include <string>

#include "nodes/base/time.h"

namespace plumbline::harness {

// Copies the new lines of each NAME.log in a folder to its file lines.tsv (reports/FORMAT.md). They
// get the time of the run, because a node's own clock and format cannot be relied on.
class LogTail {
 public:
  explicit LogTail(std::string folder) : folder_(std::move(folder)) {}
  LogTail(const LogTail&) = delete;
  ~LogTail() { mask_logs(); }
  void follow(TrueTime now);
  // `reader` gets each line with the NAME of its log, also those that are not copied.
  using Reader = std::function<void(const std::string& name, const std::string& line)>;
  void set_reader(Reader reader) { reader_ = std::move(reader); }
  // From now on, a last line counts without its end.
  void note_end() { has_ended_ = true; }
  // Real programs write their logs themselves, so these have the secrets until this rewrites them.
  void mask_logs() const;

 private:
  const std::string folder_;
  std::map<std::string, std::uintmax_t> copied_;  // bytes, by name
  Reader reader_;
  bool has_ended_ = false;
};

// The last lines of a file, each on a new and indented line, for a message on a terminal.
std::string last_output(const std::string& path);
std::string last_output_in(std::istream&& file);

}  // namespace plumbline::harness
