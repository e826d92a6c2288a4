#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace plumbline::controller {

// Finds the keys that are used most, in bounded memory (the summary of Misra and Gries). A count is
// never too high, and too low by at most all uses / kCounters.
class HotKeys {
 public:
  static constexpr std::size_t kCounters = 1000;
  struct Count {
    std::string space;
    std::string key;
    std::uint64_t uses = 0;
  };

  void count(const std::string& space, const std::string& key);
  // The highest count first.
  std::vector<Count> ranking() const;

 private:
  std::map<std::string, std::uint64_t> uses_;  // by namespace, NUL and key
};

}  // namespace plumbline::controller
