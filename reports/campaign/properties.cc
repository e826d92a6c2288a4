#include "reports/campaign/properties.h"

#include <fmt/format.h>

#include <algorithm>

#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kPropertiesInTerminal = 30;
constexpr std::size_t kPropertiesInMarkdown = 200;
constexpr int kIdleInTerminalMax = 3;
constexpr std::size_t kPropertyLettersMax = 200;

const char* name_of_status(Property::Status status) {
  constexpr const char* kNames[] = {"failed", "never true", "never reached", "held"};
  return kNames[static_cast<int>(status)];
}

std::string note_on_further_properties(std::size_t all, std::size_t shown) {
  return all <= shown ? "" : fmt::format("... and {} more in suite.html\n", all - shown);
}

}  // namespace

Property::Status Property::status() const {
  if (failed > 0) return Status::kFailed;
  if (held > 0 || kind == "unreachable") return Status::kHeld;
  return reached > 0 ? Status::kNeverTrue : Status::kNeverReached;
}

std::string Property::describe(std::uint64_t seeds) const {
  const std::string name = name_of_status(status());
  if (held + failed == 0) return name + (must_hit || status() == Status::kHeld ? "" : ", optional");
  return fmt::format("{} in {} of {}", name, with_commas(failed > 0 ? failed : held),
                     counted(seeds, "seed"));
}

void Properties::add(const Json& line) {
  for (const Json& one : member(line, "assertions")) {
    const std::string id = text_in(one, "id"), kind = text_in(one, "kind");
    if (id.empty()) continue;
    Property& sum = all_.try_emplace({id, kind}, Property{id, kind}).first->second;
    sum.must_hit = sum.must_hit || member(one, "must_hit") == true;
    sum.location = std::max(sum.location, text_in(one, "location"));  // in any order of lines
    const std::string outcome = text_in(one, "outcome");
    sum.reached += outcome == "unreached" ? 0 : 1;
    sum.held += outcome == "held" ? 1 : 0;
    sum.failed += outcome == "failed" ? 1 : 0;
  }
}

std::vector<Property> Properties::sorted() const {
  std::vector<Property> all;
  for (const auto& [key, property] : all_) all.push_back(property);
  std::ranges::stable_sort(all, {}, &Property::status);
  return all;
}

std::string Properties::headline() const {
  std::map<Property::Status, std::uint64_t> counts;
  for (const auto& [key, property] : all_) ++counts[property.status()];
  std::string text;
  for (const auto& [status, count] : counts)
    text += (text.empty() ? "" : ", ") + with_commas(count) + " " + name_of_status(status);
  return text;
}

std::string Properties::text(std::uint64_t seeds) const {
  if (all_.empty()) return {};
  std::vector<Property> shown = sorted();
  // A few seeds reach few test commands of many, and the headline counts the others.
  const auto is_idle = [](const Property& one) {
    return !one.must_hit && one.status() == Property::Status::kNeverReached;
  };
  if (std::ranges::count_if(shown, is_idle) > kIdleInTerminalMax) std::erase_if(shown, is_idle);
  shown.resize(std::min(shown.size(), kPropertiesInTerminal));
  std::size_t width = 0, kind_width = 0;
  for (const Property& one : shown) {
    width = std::max(width, one.describe(seeds).size());
    kind_width = std::max(kind_width, plain(one.kind).size());
  }
  std::string out = "properties: " + headline() + "\n";
  for (const Property& one : shown) {
    out += fmt::format("  {:<{}}  {:<{}}  {}\n", one.describe(seeds), width, plain(one.kind),
                       kind_width, plain(shortened(one.id, kPropertyLettersMax)));
  }
  return out + note_on_further_properties(all_.size(), shown.size()) + "\n";
}

std::string Properties::markdown_table(std::uint64_t seeds) const {
  if (all_.empty()) return {};
  std::vector<Property> shown = sorted();
  shown.resize(std::min(shown.size(), kPropertiesInMarkdown));
  std::string out =
      "Properties: " + headline() + "\n\n| result | kind | property |\n|---|---|---|\n";
  for (const Property& one : shown) {
    out += fmt::format("| {} | {} | {} |\n", one.describe(seeds), markdown(one.kind),
                       markdown(shortened(one.id, kPropertyLettersMax)));
  }
  return out + "\n" + note_on_further_properties(all_.size(), shown.size()) + "\n";
}

std::string Properties::html(std::uint64_t seeds) const {
  if (all_.empty()) return {};
  Table table("Assertions inside the programs", {{"result"}, {"kind"}, {"property"}, {"place"}},
              Table::Filter::kBox);
  for (const Property& one : sorted()) {
    const char* const icon = one.failed > 0 ? "✖ " : one.is_lacking() ? "⚠ " : "";
    table.row({icon + one.describe(seeds), markup(one.kind), markup(one.id), markup(one.location)},
              *icon == '\0' ? "" : "hit");
  }
  return section("properties", "Properties",
                 "<p>" + headline() + ".</p>\n" + std::move(table).finish());
}

Json Properties::json() const {
  Json list = Json::array();
  for (const Property& one : sorted()) {
    list.push_back(
        {{"id", one.id},
         {"kind", one.kind},
         {"must_hit", one.must_hit},
         {"location", one.location},
         {"status", name_of_status(one.status())},
         {"seeds", {{"reached", one.reached}, {"held", one.held}, {"failed", one.failed}}}});
  }
  return list;
}

}  // namespace plumbline::reports
