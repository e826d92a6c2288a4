#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/disk/file_call.h"

// The calls of a simulated work, as strace sees them in a real one. `folder` is that of
// call_text.h.
namespace plumbline::crash {

// For double quotes in the script: "$DATA/wal/*.log". It has * for each character that the shell or
// strace treats specially, and unless `is_exact` for each part that another run may name otherwise.
std::string glob_of(const std::string& path, const std::string& folder, bool is_exact = false);
bool matches(const std::string& glob, const std::string& path, const std::string& folder);

class RealCalls {
 public:
  // REQUIRES: the calls outlive this.
  RealCalls(const std::vector<sim::FileCall>& calls, std::string folder)
      : calls_(calls), folder_(std::move(folder)) {}

  // The system calls that can stand for a call: "fsync,fdatasync". Empty if it has none of its own,
  // like a store to a mapping, or if the script cannot count them.
  std::string system_calls(std::size_t index) const;
  // The last call before `end` that has system calls.
  std::optional<std::size_t> last_visible(std::size_t end) const;
  // The arguments of run_until for a work that has made the calls before `from`.
  std::string arguments_until(std::size_t from, std::size_t index) const;
  // The calls near these indexes and just before `end`, one on each line. The blamed ones have the
  // remark.
  std::string list(std::size_t end, const std::set<std::size_t>& blamed, const char* remark) const;

 private:
  bool ends_write(std::size_t index) const;
  std::string line_of(std::size_t index) const;

  const std::vector<sim::FileCall>& calls_;
  const std::string folder_;
};

}  // namespace plumbline::crash
