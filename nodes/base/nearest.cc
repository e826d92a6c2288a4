#include "nodes/base/nearest.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "nodes/base/lower_case.h"

namespace plumbline {
namespace {

// A shorter word is the beginning of too many names.
constexpr std::size_t kAbbreviationMin = 4;

}  // namespace

// One row of the table at a time.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replace = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, replace});
    }
  }
  return row[b.size()];
}

std::string nearest_name(std::string_view word, const std::vector<std::string>& names) {
  const std::string asked = lower_case(word);
  std::string nearest;
  std::size_t best = word.size() / 2 + 1;
  for (const std::string& name : names) {
    const std::string known = lower_case(name);
    std::size_t distance = edit_distance(asked, known);
    if (asked.size() >= kAbbreviationMin && known.starts_with(asked)) {
      distance = std::min(distance, asked.size() / 2);
    }
    if (distance >= best) continue;
    best = distance;
    nearest = name;
  }
  return nearest;
}

}  // namespace plumbline
