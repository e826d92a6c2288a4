#include "scenarios/cli/changed_inputs.h"

#include <map>

#include "reports/text.h"

namespace plumbline::cli {
namespace {

std::map<std::string, std::string_view> hashes_in(std::string_view text) {
  std::map<std::string, std::string_view> hashes;
  for (const std::string_view line : reports::lines_of(text))
    hashes[reports::plain(line.substr(line.find('\t') + 1))] = line.substr(0, line.find('\t'));
  return hashes;
}

}  // namespace

std::vector<std::string> changed_inputs(std::string_view recorded, std::string_view now) {
  const auto before = hashes_in(recorded);
  const auto after = hashes_in(now);
  std::vector<std::string> changes;
  if (before.empty()) return changes;
  for (const auto& [name, hash] : after) {
    if (before.contains(name) && before.at(name) != hash) changes.push_back(name + " has changed");
  }
  for (const auto& [name, hash] : after) {
    if (!before.contains(name)) changes.push_back(name + " is new");
  }
  for (const auto& [name, hash] : before) {
    if (!after.contains(name)) changes.push_back(name + " is no longer read");
  }
  constexpr std::size_t kShownMax = 12;
  if (changes.size() <= kShownMax + 1) return changes;
  changes[kShownMax] = "and " + std::to_string(changes.size() - kShownMax) + " more";
  changes.resize(kShownMax + 1);
  return changes;
}

}  // namespace plumbline::cli
