#include "reports/campaign/never_ran.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <ranges>
#include <utility>

#include "reports/json_fields.h"
#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kFunctionsInTerminal = 3;
constexpr std::size_t kFunctionsInPage = 1'000;
constexpr std::size_t kNameLettersInTerminal = 60;
constexpr const char* kUnseenCode = "inlined copies and interpreted code are not covered";

struct Sighting {
  std::uint64_t bytes = 0;
  bool has_run = false;
};
using Sightings = std::map<std::string, std::map<std::string, Sighting>>;  // by source and name

void add_line(const Json& line, const std::set<std::string>& seeds, std::set<std::string>& seen,
              Sightings& all) {
  std::vector<std::string> own = texts_in(member(line, "seeds"));
  std::erase_if(own, [&](const std::string& key) { return !seeds.contains(key); });
  if (own.empty()) return;
  seen.insert(own.begin(), own.end());
  for (const Json& function : member(line, "functions")) {
    Sighting& sum = all[text_in(function, "source")][text_in(function, "name")];
    sum.bytes = std::max(sum.bytes, count_in(function, "bytes"));
    sum.has_run = sum.has_run || member(function, "ran") != false;
  }
}

// The folder that has all source files with an absolute path.
std::string common_folder(const Sightings& all) {
  const auto first = all.lower_bound("/"), end = all.lower_bound("0");
  if (first == end) return "";
  const std::string& lowest = first->first;
  const std::string start(lowest.begin(), std::ranges::mismatch(lowest, std::prev(end)->first).in1);
  return start.substr(0, start.rfind('/') + 1);
}

}  // namespace

std::set<std::string> NeverRan::keys_of(const SuiteSummary& summary) {
  std::set<std::string> keys;
  for (const SeedLine& one : summary.seeds)
    keys.insert(
        fmt::format("{} {}{} {}", one.scenario, seed_text(one.seed), one.future, one.cpu_us));
  return keys;
}

NeverRan::NeverRan(std::string_view lines, const SuiteSummary& summary) {
  if (lines.empty()) return;
  const std::set<std::string> seeds = keys_of(summary);
  std::set<std::string> seen;
  Sightings all;
  for (const std::string_view line : lines_of(lines))
    add_line(parsed(std::string(line)), seeds, seen, all);
  const std::string folder = common_folder(all);
  std::uint64_t count = 0, missed = 0, nameless = 0;
  for (const auto& [source, functions] : all) {
    Group group{source.empty() ? "source unknown"
                               : source.substr(source[0] == '/' ? folder.size() : 0)};
    for (const auto& [name, one] : functions) {
      if (one.bytes == 0) continue;
      const bool has_name = !name.contains("+0x");
      ++count;
      group.count += has_name ? 1 : 0;
      if (one.has_run) continue;
      ++missed;
      nameless += has_name ? 0 : 1;
      if (!has_name) continue;
      group.named.push_back({name, one.bytes});
      group.bytes += one.bytes;
    }
    std::ranges::stable_sort(group.named, std::greater(), &Function::bytes);
    if (!group.named.empty()) groups_.push_back(std::move(group));
  }
  std::ranges::stable_sort(groups_, std::greater(), &Group::bytes);
  if (count == 0) return;
  headline_ = fmt::format(
      "{} of {} {} never called in {}{}{}{}", with_commas(missed), counted(count, "function"),
      missed == 1 ? "was" : "were",
      seen.size() < seeds.size() ? with_commas(seen.size()) + " of the " : "",
      counted(seeds.size(), "seed"), summary.lacks_shards ? ", without the other shards" : "",
      nameless > 0 ? ", " + with_commas(nameless) + " of them without a symbol" : "");
}

std::string NeverRan::terminal_text(const std::string& path) const {
  if (headline_.empty()) return {};
  std::vector<Function> largest;
  for (const Group& group : groups_)
    largest.insert(largest.end(), group.named.begin(), group.named.end());
  std::ranges::stable_sort(largest, std::greater(), &Function::bytes);
  largest.resize(std::min(largest.size(), kFunctionsInTerminal));
  std::string names;
  for (const Function& one : largest) {
    const std::string name = one.name.substr(one.name.rfind('/') + 1);  // without the path of Go
    names +=
        (names.empty() ? "  largest: " : ", ") + plain(shortened(name, kNameLettersInTerminal));
  }
  return fmt::format("\n{}; {}\n{}", headline_, kUnseenCode,
                     names.empty() ? "" : names + "; all are in " + plain(path) + "\n");
}

std::string NeverRan::file_text() const {
  if (headline_.empty()) return {};
  std::string text = fmt::format("{}; {}.\nSizes are bytes of code.\n", headline_, kUnseenCode);
  for (const Group& group : groups_) {
    text += fmt::format("\n{}: {} of {}\n", plain(group.source), with_commas(group.named.size()),
                        counted(group.count, "function"));
    for (const Function& one : group.named)
      text += fmt::format("{:>9}  {}\n", with_commas(one.bytes), plain(one.name));
  }
  return text;
}

std::string NeverRan::html() const {
  if (headline_.empty()) return {};
  Table table("Functions that no seed has called", {{"source"}, {"function"}, {"bytes", true}},
              Table::Filter::kBox);
  // Each source shows its largest ones.
  const std::size_t share = std::max<std::size_t>(kFunctionsInPage / (groups_.size() + 1), 1);
  for (const Group& group : groups_) {
    for (const Function& one : group.named | std::views::take(share))
      table.row({markup(group.source), markup(one.name), with_commas(one.bytes)});
  }
  return folded_section(
      "never-ran", "What never ran",
      fmt::format("<p>{}; {}. The table has up to {} of each source, and {} has all.</p>\n{}",
                  headline_, kUnseenCode, with_commas(share), kFile, std::move(table).finish()));
}

}  // namespace plumbline::reports
