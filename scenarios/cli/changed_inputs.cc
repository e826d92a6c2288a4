#include "scenarios/cli/changed_inputs.h"

#include "real/inputs/inputs.h"
#include "scenarios/run/run_inputs.h"

namespace plumbline::cli {

std::string change_of(const std::string& input) {
  return real::is_listing(input) ? "the folder " + input + " has other entries"
                                 : input + " has changed";
}

std::vector<std::string> changed_inputs(std::string_view recorded, std::string_view now) {
  const real::Inputs before = scenarios::parse_inputs(recorded);
  const real::Inputs after = scenarios::parse_inputs(now);
  std::vector<std::string> changes;
  if (before.empty()) return changes;
  const auto add_changed = [&](bool of_listings) {
    for (const auto& [name, hash] : after) {
      if (real::is_listing(name) == of_listings && before.contains(name) && before.at(name) != hash)
        changes.push_back(change_of(name));
    }
  };
  // Lookups follow from the PATH and from the folder, which have their own lines.
  const auto add_only_in = [&](const real::Inputs& one, const real::Inputs& other,
                               const char* text) {
    for (const auto& [name, hash] : one) {
      if (!other.contains(name) && (real::is_file(name, hash) || !real::is_path(name)))
        changes.push_back(name + text);
    }
  };
  add_changed(/*of_listings=*/false);
  add_only_in(after, before, " is new");
  add_only_in(before, after, " is no longer read");
  add_changed(/*of_listings=*/true);
  constexpr std::size_t kShownMax = 6;
  if (changes.size() <= kShownMax + 1) return changes;
  changes[kShownMax] = "and " + std::to_string(changes.size() - kShownMax) + " more";
  changes.resize(kShownMax + 1);
  return changes;
}

}  // namespace plumbline::cli
