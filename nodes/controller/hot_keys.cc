#include "nodes/controller/hot_keys.h"

#include <algorithm>
#include <iterator>

namespace plumbline::controller {

void HotKeys::count(const std::string& space, const std::string& key) {
  ++uses_[space + '\0' + key];
  if (uses_.size() <= kCounters) return;
  for (auto one = uses_.begin(); one != uses_.end();) {
    one = --one->second == 0 ? uses_.erase(one) : std::next(one);
  }
}

std::vector<HotKeys::Count> HotKeys::ranking() const {
  std::vector<Count> counts;
  for (const auto& [name, uses] : uses_) {
    const std::size_t end = name.find('\0');
    counts.push_back({name.substr(0, end), name.substr(end + 1), uses});
  }
  std::stable_sort(counts.begin(), counts.end(),
                   [](const Count& a, const Count& b) { return a.uses > b.uses; });
  return counts;
}

}  // namespace plumbline::controller
