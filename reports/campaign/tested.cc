#include "reports/campaign/tested.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kSeedRangesMax = 3;
constexpr std::size_t kTestedLineBytes = 120;
constexpr std::size_t kRoomForCount = 15;  // " and 21 more"
constexpr std::size_t kLinesOfChecksMax = 4;
constexpr std::size_t kIdleNamesInLine = 3;

using Names = std::vector<std::string>;

struct TestedFact {
  std::string_view label;
  Names items;
  std::size_t lines_max = 1;  // in a terminal
};

// Things of one kind that the campaign could have used, and has not.
struct Idle {
  Names names;
  std::string share;  // "45 of 50 scenarios"
};

Names seed_ranges(const SuiteSummary& summary) {
  std::set<std::uint64_t> seeds;
  for (const SeedLine& line : summary.seeds) seeds.insert(line.seed);
  Names ranges;
  std::uint64_t first = *seeds.begin();
  for (const std::uint64_t seed : seeds) {
    if (!seeds.contains(seed - 1)) first = seed;
    if (seed != *seeds.rbegin() && seeds.contains(seed + 1)) continue;
    ranges.push_back(first == seed ? seed_text(seed) : seed_text(first) + " to " + seed_text(seed));
  }
  if (ranges.size() <= kSeedRangesMax) return ranges;
  return {fmt::format("{} between {} and {}", with_commas(seeds.size()), seed_text(*seeds.begin()),
                      seed_text(*seeds.rbegin()))};
}

// The largest count first.
std::vector<std::pair<std::string, std::uint64_t>> ranked(
    const std::map<std::string, std::uint64_t>& counts) {
  std::vector<std::pair<std::string, std::uint64_t>> all(counts.begin(), counts.end());
  std::ranges::stable_sort(all, std::greater(), [](const auto& one) { return one.second; });
  return all;
}

Names passed_checks(const SuiteSummary& summary, bool has_counts) {
  Names checks;
  for (const auto& [name, seeds] : ranked(summary.checks))
    checks.push_back(has_counts ? name + " (" + counted(seeds, summary.seed_noun()) + ")" : name);
  const auto held =
      std::ranges::count(summary.properties.sorted(), Property::Status::kHeld, &Property::status);
  if (held > 0) checks.push_back(counted(static_cast<std::uint64_t>(held), "assertion"));
  return checks;
}

Names struck_faults(const SuiteSummary& summary) {
  if (summary.crash_points) {
    return {fmt::format("{} at {} of {}", summary.fails_calls ? "a failed call" : "a loss of power",
                        with_commas(summary.crash_points->part),
                        counted(summary.crash_points->whole, "crash point"))};
  }
  std::map<std::string, std::uint64_t> struck;
  for (const auto& [kind, counts] : summary.faults) {
    if (counts.struck > 0) struck[kind] = counts.struck;
  }
  Names faults;
  for (const auto& [kind, times] : ranked(struck))
    faults.push_back(kind + " (" + with_commas(times) + ")");
  return faults.empty() ? Names{"none"} : faults;
}

Idle idle_scenarios(const SuiteSummary& summary) {
  Idle idle;
  for (const std::string& name : summary.known_scenarios) {
    if (!summary.scenarios.contains(name)) idle.names.push_back(name);
  }
  idle.share = fmt::format("{} of {}", idle.names.size(),
                           counted(summary.known_scenarios.size(), "scenario"));
  return idle;
}

Idle idle_faults(const SuiteSummary& summary) {
  std::set<std::string> kinds = summary.known_faults;
  for (const auto& [kind, counts] : summary.faults) kinds.insert(kind);
  Idle idle;
  for (const std::string& kind : kinds) {
    const auto counts = summary.faults.find(kind);
    if (counts == summary.faults.end() || counts->second.struck == 0) idle.names.push_back(kind);
  }
  idle.share = fmt::format("{} of {} of faults", idle.names.size(), counted(kinds.size(), "kind"));
  return idle;
}

Idle idle_probes(const SuiteSummary& summary) {
  Idle idle{summary.probes_never_reached(), ""};
  idle.share = with_commas(idle.names.size()) + " of " + counted(summary.probes.size(), "probe");
  return idle;
}

std::vector<Idle> all_idle(const SuiteSummary& summary) {
  std::vector<Idle> all = {idle_scenarios(summary), idle_probes(summary)};
  // Crash points take the place of all other faults.
  if (!summary.crash_points) all.insert(all.begin() + 1, idle_faults(summary));
  std::erase_if(all, [](const Idle& idle) { return idle.names.empty(); });
  return all;
}

// Without what never ran.
std::vector<TestedFact> tested_facts(const SuiteSummary& summary, bool has_counts) {
  std::vector<TestedFact> facts;
  // The number of a disk is only its place in the campaign.
  if (!summary.crash_points) facts.push_back({"seeds", seed_ranges(summary)});
  if (Names checks = passed_checks(summary, has_counts); !checks.empty())
    facts.push_back({summary.failures() == 0 ? "checks" : "passed checks", std::move(checks),
                     kLinesOfChecksMax});
  facts.push_back({"faults", struck_faults(summary)});
  return facts;
}

std::string short_list(const Names& items, std::size_t lines_max = 1) {
  const std::size_t bytes_max = lines_max * (kTestedLineBytes - kRoomForCount);
  std::string text;
  std::size_t shown = 0;
  for (; shown < items.size(); ++shown) {
    if (shown > 0 && text.size() + items[shown].size() > bytes_max) break;
    text += (shown == 0 ? "" : ", ") + shortened(items[shown], bytes_max);
  }
  return shown == items.size() ? text : fmt::format("{} and {} more", text, items.size() - shown);
}

// Breaks a list after its commas.
std::string wrapped_list(std::string_view text, std::string_view indent) {
  std::string lines;
  while (text.size() > kTestedLineBytes) {
    const std::size_t comma = text.rfind(", ", kTestedLineBytes);
    if (comma == std::string_view::npos) break;
    lines.append(text.substr(0, comma + 1)).append("\n").append(indent);
    text.remove_prefix(comma + 2);
  }
  return lines.append(text);
}

std::vector<std::pair<std::string_view, std::string>> short_facts(const SuiteSummary& summary) {
  std::vector<std::pair<std::string_view, std::string>> lines;
  if (summary.seeds.empty()) return lines;
  for (const TestedFact& fact : tested_facts(summary, /*has_counts=*/false))
    lines.emplace_back(fact.label, short_list(fact.items, fact.lines_max));
  Names shares;
  for (const Idle& idle : all_idle(summary)) {
    const bool are_few = idle.names.size() <= kIdleNamesInLine;
    shares.push_back(are_few ? idle.share + " (" + short_list(idle.names) + ")" : idle.share);
  }
  if (!shares.empty()) lines.emplace_back("never ran", fmt::format("{}", fmt::join(shares, ", ")));
  return lines;
}

// A line breaks between the names, and not at their hyphens.
std::string list_html(Names names) {
  for (std::string& name : names) name = markup(name);
  return fmt::format("<span>{}</span>", fmt::join(names, ",</span> <span>"));
}

}  // namespace

std::string tested_lines(const SuiteSummary& summary) {
  std::string lines;
  for (const auto& [label, text] : short_facts(summary))
    lines += fmt::format("{:<11}{}\n", std::string(label) + ":",
                         wrapped_list(text, std::string(11, ' ')));
  return lines;
}

std::string tested_markdown(const SuiteSummary& summary) {
  std::string lines;
  for (const auto& [label, text] : short_facts(summary))
    lines += fmt::format("- **{}:** {}\n", label, markdown(text));
  return lines.empty() ? lines : lines + "\n";
}

std::string tested_section(const SuiteSummary& summary) {
  if (summary.seeds.empty()) return "";
  std::string html = "<dl class=\"terms\">\n";
  for (const TestedFact& fact : tested_facts(summary, /*has_counts=*/true))
    html += fmt::format("<dt>{}</dt><dd>{}</dd>\n", fact.label, list_html(fact.items));
  std::string never;
  for (const Idle& idle : all_idle(summary)) {
    never += fmt::format("<details{}><summary>{}</summary>{}</details>\n",
                         idle.names.size() <= kIdleNamesInLine ? " open" : "", idle.share,
                         list_html(idle.names));
  }
  if (!never.empty()) html += "<dt>never ran</dt><dd>\n" + never + "</dd>\n";
  html += "</dl>\n";
  for (const std::string& note : summary.notes) {
    if (summary.plain_notes.contains(note)) html += "<p class=\"dim\">" + markup(note) + "</p>\n";
  }
  return section("tested", "What was tested", html);
}

Json tested_json(const SuiteSummary& summary) {
  return {{"checks", summary.checks},
          {"scenarios_never_run", idle_scenarios(summary).names},
          {"faults_never_struck", summary.crash_points ? Names() : idle_faults(summary).names}};
}

}  // namespace plumbline::reports
