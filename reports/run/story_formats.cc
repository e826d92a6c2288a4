// The story of why.h, for a terminal and for a page. A line shows one deed. Other deeds, and lines
// of routine work, are folded.

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "reports/page.h"
#include "reports/run/why.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// The details of the decisive line take only the room that the other lines leave.
constexpr std::size_t kTerminalLinesMax = 15;

using Steps = std::vector<Why::Step>::const_iterator;

std::string time_of_step(const Why::Step& step) {
  return seconds_number(step.at_ns / 1'000 * 1'000, 6) + " s";
}

const std::string& main_deed(const Why::Step& step) {
  return step.deed.empty() ? step.text : step.deed;
}

std::string routine_heading(Steps first, Steps end) {
  return counted(static_cast<std::uint64_t>(end - first), "step") + " of routine work";
}

std::string routine_html(Steps first, Steps end) {
  std::string html = "<li><details><summary>" + routine_heading(first, end) + "</summary>\n<ul>\n";
  for (; first != end; ++first) {
    html += fmt::format("<li><span class=\"dim\">{}</span> {}</li>\n", time_of_step(*first),
                        markup(first->text));
  }
  return html + "</ul></details></li>\n";
}

std::string step_html(const Why::Step& step, std::size_t number) {
  std::string html = fmt::format(
      "<li data-step=\"{}\"{}><span class=\"deed\"><span class=\"dim\">{}</span> {}{}</span>",
      number, step.is_decisive ? " class=\"decisive\"" : "", time_of_step(step),
      step.is_decisive ? "▶ " : "", markup(main_deed(step)));
  if (step.details.empty()) return html + "</li>\n";
  html += fmt::format("<details{}><summary>{} more</summary><ul>", step.is_decisive ? " open" : "",
                      step.details.size());
  for (const std::string& detail : step.details) html += "<li>" + markup(detail) + "</li>";
  return html + "</ul></details></li>\n";
}

}  // namespace

std::string story_text(const Why& why) {
  if (why.story.empty())
    return "This run has no complete trace, and so no chain of causes. Shrink it first.\n\n";
  std::vector<std::string> lines;
  const Why::Step* decisive = nullptr;
  std::size_t decisive_line = 0;
  for (auto step = why.story.begin(); step != why.story.end();) {
    const auto end = std::find_if_not(step, why.story.end(), std::mem_fn(&Why::Step::is_routine));
    if (end != step) {
      lines.push_back(fmt::format("{:>12}  ({})\n", "", routine_heading(step, end)));
      step = end;
      continue;
    }
    lines.push_back(fmt::format("{}{:>11}  {}\n", step->is_decisive ? '>' : ' ',
                                time_of_step(*step), plain(main_deed(*step))));
    if (step->is_decisive) {
      decisive = &*step;
      decisive_line = lines.size() - 1;
    }
    ++step;
  }
  for (std::size_t i = 0;
       decisive != nullptr && i < decisive->details.size() && lines.size() + i < kTerminalLinesMax;
       ++i)
    lines[decisive_line] += fmt::format(">{:>11}    {}\n", "", plain(decisive->details[i]));
  std::string out = "The chain of causes:\n";
  for (const std::string& line : lines) out += line;
  if (decisive != nullptr)
    out += "\n> marks the most likely place of the mistake. The report has the folded steps.\n";
  if (decisive == nullptr && why.verdict == "violation")
    out += "\nNo line is marked, because no answer shows when the mistake happened.\n";
  return out + "\n";
}

std::string story_section(const Why& why) {
  if (why.story.empty()) return "";
  std::string html = why.is_preliminary
                         ? "<p>This chain comes from the run alone, so the failure may not need "
                           "each of its faults."
                         : "<p>The failure needs each fault that has a line here.";
  if (std::ranges::any_of(why.story, &Why::Step::is_decisive))
    html += " ▶ marks the most likely place of the mistake.";
  html += "</p>\n<ol class=\"story\">\n";
  std::size_t number = 0;
  for (auto step = why.story.begin(); step != why.story.end();) {
    const auto end = std::find_if_not(step, why.story.end(), std::mem_fn(&Why::Step::is_routine));
    html += end == step ? step_html(*step, number++) : routine_html(step, end);
    step = end == step ? step + 1 : end;
  }
  return section("story", "The chain of causes", html + "</ol>\n");
}

}  // namespace plumbline::reports
