#include "reports/run/race.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "reports/json_fields.h"
#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::uint64_t kRaceFormat = 1;
constexpr std::size_t kTerminalFramesMax = 4;
constexpr std::size_t kTerminalColumnMax = 60;

}  // namespace

std::string race_json(const Race& race) {
  Json rows = Json::array();
  for (const Race::Row& row : race.rows)
    rows.push_back({{"thread", row.thread}, {"text", row.text}, {"frames", row.frames}});
  return dumped({{"format", kRaceFormat},
                 {"trace_hash", race.trace_hash},
                 {"threads", race.threads},
                 {"rows", rows},
                 {"notes", race.notes}},
                1) +
         "\n";
}

std::optional<Race> parse_race(const std::string& text) {
  const Json json = parsed(text);
  const std::vector<std::string> threads = texts_in(member(json, "threads"));
  if (count_in(json, "format") != kRaceFormat || threads.size() != 2) return std::nullopt;
  Race race{.trace_hash = text_in(json, "trace_hash"),
            .threads = {threads[0], threads[1]},
            .notes = texts_in(member(json, "notes"))};
  for (const Json& row : member(json, "rows")) {
    race.rows.push_back(
        {count_in(row, "thread") != 0, text_in(row, "text"), texts_in(member(row, "frames"))});
  }
  return race;
}

std::optional<Race> read_race(const std::string& directory) {
  const std::optional<Race> race =
      parse_race(file_content(directory + "/" + kRaceFile).value_or(""));
  if (!race) return std::nullopt;
  const Json run = parsed(file_content(directory + "/run.json").value_or(""));
  return race->trace_hash == text_in(run, "trace_hash") ? race : std::nullopt;
}

std::string race_text(const Race& race, const std::string& run) {
  std::vector<std::pair<std::size_t, std::string>> lines;
  for (const Race::Row& row : race.rows) {
    lines.emplace_back(row.thread, row.text);
    for (std::size_t i = 0; i < std::min(row.frames.size(), kTerminalFramesMax); ++i)
      lines.emplace_back(row.thread, "  " + row.frames[i]);
  }
  // A line has the text of one thread, so a long one may reach into the other column.
  std::size_t width = plain(race.threads[0]).size();
  for (const auto& [thread, line] : lines) {
    if (thread == 0 && line.size() <= kTerminalColumnMax) width = std::max(width, line.size());
  }
  std::string text = fmt::format("the race in {}, in the order of time:\n  ", run);
  text += race.threads[1].empty()
              ? plain(race.threads[0])
              : fmt::format("{:<{}} | {}", plain(race.threads[0]), width, plain(race.threads[1]));
  text += "\n";
  for (const auto& [thread, line] : lines) {
    const bool has_bar = !race.threads[1].empty() && line.size() <= width;
    text += thread == 1 ? fmt::format("  {:<{}} | {}\n", "", width, plain(line))
            : has_bar   ? fmt::format("  {:<{}} |\n", plain(line), width)
                        : fmt::format("  {}\n", plain(line));
  }
  for (const std::string& note : race.notes) text += "  " + plain(note) + "\n";
  return text;
}

std::string race_section(const Race& race) {
  Table table("The two threads in the order of time, each with its innermost call first",
              {{"step", true}, {race.threads[0]}, {race.threads[1]}});
  for (std::size_t step = 0; const Race::Row& row : race.rows) {
    std::vector<std::string> cells = {std::to_string(++step), "", ""};
    std::string& cell = cells[1 + row.thread] = markup(row.text);
    for (std::size_t i = 0; i < row.frames.size(); ++i) {
      cell += fmt::format("<br>&emsp;<{0} class=\"mono\">{1}</{0}>", i == 0 ? "b" : "span",
                          markup(row.frames[i]));
    }
    table.row(cells);
  }
  std::string html = std::move(table).finish();
  for (const std::string& note : race.notes) html += "<p>" + markup(note) + "</p>\n";
  return section("race", "The race", html);
}

void blame_race(const Race& race, Why& why) {
  if (why.story.empty()) return;
  for (Why::Step& step : why.story) step.is_decisive = false;
  const auto later = std::ranges::find_if(
      why.story, [&](const Why::Step& step) { return step.event >= race.preemption.event; });
  why.story.insert(later, race.preemption)->is_decisive = true;
}

}  // namespace plumbline::reports
