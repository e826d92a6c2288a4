#include "scenarios/cli/changed_inputs.h"

#include "scenarios/run/run_inputs.h"
#include "sim/linux/inputs/inputs.h"

namespace plumbline::cli {

std::string change_of(const std::string& input) {
  return inputs::is_listing(input) ? "the folder " + input + " has other entries"
                                   : input + " has changed";
}

std::vector<std::string> changed_inputs(std::string_view recorded, std::string_view now) {
  const inputs::Inputs before = scenarios::parse_inputs(recorded);
  const inputs::Inputs after = scenarios::parse_inputs(now);
  std::vector<std::string> changes;
  if (before.empty()) return changes;
  // Paths can be thousands. They must not hide a changed service or variable, nor the machine.
  constexpr std::size_t kPathsShownMax = 6;
  std::size_t paths = 0;
  const auto add = [&](const std::string& name, const std::string& change) {
    if (!inputs::is_path(name) || ++paths <= kPathsShownMax) changes.push_back(change);
  };
  const auto add_changed = [&](bool of_listings) {
    for (const auto& [name, hash] : after) {
      if (inputs::is_listing(name) == of_listings && before.contains(name) &&
          before.at(name) != hash)
        add(name, change_of(name));
    }
  };
  // Lookups follow from the PATH and from the folder, which have their own lines.
  const auto add_only_in = [&](const inputs::Inputs& one, const inputs::Inputs& other,
                               const char* text) {
    for (const auto& [name, hash] : one) {
      if (!other.contains(name) && (inputs::is_file(name, hash) || !inputs::is_path(name)))
        add(name, name + text);
    }
  };
  add_changed(/*of_listings=*/false);
  add_only_in(after, before, " is new");
  add_only_in(before, after, " is no longer read");
  add_changed(/*of_listings=*/true);
  if (paths > kPathsShownMax)
    changes.push_back("and " + std::to_string(paths - kPathsShownMax) + " more");
  return changes;
}

}  // namespace plumbline::cli
