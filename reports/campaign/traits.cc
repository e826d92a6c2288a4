#include "reports/campaign/traits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr int kTraitsPerSort = 3;
// Among hundreds of probes, one or two seeds share some rare ones by chance.
constexpr std::uint64_t kSeedsMin = 3;
constexpr double kMostSeeds = 0.75;
// Among thousands of seeds, even a difference that explains nothing is significant.
constexpr double kDifferenceMin = 0.2;

double difference_of(const Trait& trait) { return trait.failing.value() - trait.passing.value(); }

}  // namespace

std::string Trait::text() const {
  return fmt::format("{} ({} of {}; passing seeds: {})", name, with_commas(failing.part),
                     with_commas(failing.whole), percent_text(passing.part, passing.whole));
}

void TraitCounts::add(const Json& line) {
  ++seeds;
  scenarios.insert(text_in(line, "scenario"));
  for (const auto& [kind, counts] : member(line, "faults").items()) {
    if (count_in(counts, "struck") > 0) ++having["fault " + kind];
  }
  for (const auto& [name, value] : member(line, "options").items()) {
    ++having["option " + name + "=" + dumped(value)];
  }
  for (const auto& [name, hits] : member(line, "probes").items()) {
    if (hits.is_number() && hits > 0) ++having["probe " + name];
  }
}

std::vector<Trait> distinguishing_traits(
    const TraitCounts& failing, const std::map<std::string, TraitCounts>& passing_by_scenario) {
  std::vector<Trait> found;
  for (const auto& [name, count] : failing.having) {
    Trait trait{.name = name, .failing = {count, failing.seeds}};
    for (const auto& [scenario, passing] : passing_by_scenario) {
      if (!failing.scenarios.contains(scenario)) continue;
      trait.passing.whole += passing.seeds;
      const auto having = passing.having.find(name);
      if (having != passing.having.end()) trait.passing.part += having->second;
    }
    if (count >= kSeedsMin && trait.failing.value() >= kMostSeeds &&
        difference_of(trait) >= kDifferenceMin && trait.failing.low() > trait.passing.high()) {
      found.push_back(std::move(trait));
    }
  }
  std::stable_sort(found.begin(), found.end(), [](const Trait& a, const Trait& b) {
    return difference_of(a) > difference_of(b);
  });
  std::map<std::string, int> of_sort;
  std::vector<Trait> shown;
  for (Trait& trait : found) {
    const std::string sort = trait.name.substr(0, trait.name.find(' '));
    if (++of_sort[sort] <= kTraitsPerSort) shown.push_back(std::move(trait));
  }
  return shown;
}

std::string frequent_faults(const TraitCounts& failing, const std::vector<Trait>& traits) {
  constexpr std::string_view kFault = "fault ";
  const auto is_fault = [&](const Trait& trait) { return trait.name.starts_with(kFault); };
  if (std::ranges::any_of(traits, is_fault)) return {};
  std::multimap<std::uint64_t, std::string, std::greater<>> ranked;
  for (const auto& [name, count] : failing.having) {
    if (count >= kSeedsMin && name.starts_with(kFault))
      ranked.emplace(count, name.substr(kFault.size()));
  }
  std::vector<std::string> shown;
  for (const auto& [count, kind] : ranked) {
    if (std::ssize(shown) == kTraitsPerSort) break;
    shown.push_back(
        fmt::format("{} ({} of {})", kind, with_commas(count), with_commas(failing.seeds)));
  }
  return fmt::format("{}", fmt::join(shown, ", "));
}

}  // namespace plumbline::reports
