#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "reports/json_fields.h"

namespace plumbline::reports {

// The messages and latencies of the seeds of a program.
class Traffic {
 public:
  // Takes a line of results.jsonl.
  void add(const Json& line);

  Json json() const;
  // Whole lines, without control characters.
  std::string text() const;

 private:
  std::uint64_t operations_ = 0;
  std::uint64_t seeds_below_rate_ = 0;
  // The requests of those seeds.
  std::uint64_t due_ = 0;
  std::uint64_t sent_ = 0;
  std::map<std::string, std::uint64_t> messages_;
  std::map<std::string, std::vector<std::uint64_t>> latencies_us_;  // none is empty
};

}  // namespace plumbline::reports
