#include "reports/run/crash_section.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "checker/history/utf8.h"
#include "reports/figures/svg.h"
#include "reports/json_fields.h"
#include "reports/page.h"
#include "reports/run_links.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr double kLanesTop = 26;
constexpr double kLaneHeight = 26;
constexpr double kBox = 16;
constexpr double kStep = 19;
constexpr std::size_t kLaneNameMax = 44;
constexpr const char* kAcksLane = "acknowledgements";

// One letter for each kind.
std::string letter_of(const std::string& kind) {
  if (kind == "removal") return "X";
  if (kind == "chmod") return "A";
  return kind.empty() ? "?" : std::string(1, static_cast<char>(std::toupper(kind[0] & 0xff)));
}

// A long path keeps its end. A number tells apart the names that this makes equal.
std::vector<std::string> lane_names(const std::vector<std::string>& paths) {
  std::vector<std::string> names;
  for (const std::string& path : paths) {
    std::string name = plain(path);
    if (name.size() > kLaneNameMax) {
      std::size_t cut = name.size() - kLaneNameMax;
      while (!checker::begins_character(name[cut])) ++cut;
      name = "…" + name.substr(cut);
    }
    if (std::ranges::contains(names, name)) name += fmt::format(" ({})", names.size() + 1);
    names.push_back(std::move(name));
  }
  return names;
}

class CallFigure {
 public:
  explicit CallFigure(const Json& crash) : crash_(crash), calls_(member(crash, "calls")) {
    for (const Json& call : calls_) {
      for (const std::string& path : {path_of(call), text_in(call, "to")}) {
        if (!path.empty() && std::ranges::count(lanes_, path) == 0) lanes_.push_back(path);
      }
    }
    lanes_.emplace_back(kAcksLane);
    names_ = lane_names(lanes_);
    // Paths have many wide letters, and the font is not known.
    for (const std::string& name : names_)
      names_width_ = std::max(names_width_, 1.2 * text_width(name) + 12);
  }

  std::string draw() const {
    const double bottom = kLanesTop + kLaneHeight * static_cast<double>(lanes_.size());
    const double width =
        names_width_ + kStep * static_cast<double>(calls_.size() + count_gaps()) + 60;
    Svg svg(width, bottom + 22, "The calls of each file, in their order");
    for (std::size_t i = 0; i < lanes_.size(); ++i) {
      const double y = y_of(lanes_[i]);
      svg.line(names_width_, y, width - 40, y, "rule");
      svg.text(names_width_ - 8, y + 4, names_[i], "", Svg::Anchor::kEnd);
    }
    const std::uint64_t point = count_in(crash_, "after_call");
    double x = names_width_ + kStep / 2 + 2;
    double crash_x = names_width_;
    std::uint64_t before = 0;
    for (const Json& call : calls_) {
      const std::uint64_t number = count_in(call, "number");
      const bool follows_gap = before != 0 && number != before + 1;
      if (follows_gap) svg.text(std::exchange(x, x + kStep), bottom + 14, "…", "small", kMiddle);
      draw_call(svg, call, x, /*is_made=*/number <= point);
      if (number % 5 == 0 || before == 0)
        svg.text(x, bottom + 14, with_commas(number), "small", kMiddle);
      if (number <= point) crash_x = x + kStep / 2;
      before = number;
      x += kStep;
    }
    svg.line(crash_x, kLanesTop - 6, crash_x, bottom, "window");
    svg.text(crash_x, kLanesTop - 10,
             member(crash_, "lost_power") == true ? "loss of power" : "end", "broken-label",
             kMiddle);
    return "<div class=\"scroll\" tabindex=\"0\" role=\"region\" aria-label=\"Figure of the "
           "calls\">" +
           std::move(svg).finish() + "</div>\n";
  }

 private:
  static constexpr Svg::Anchor kMiddle = Svg::Anchor::kMiddle;

  static std::string path_of(const Json& call) {
    const std::string path = text_in(call, "path");
    return path.empty() ? "all files" : path;
  }

  std::size_t count_gaps() const {
    std::size_t gaps = 0;
    for (std::size_t i = 1; i < calls_.size(); ++i)
      gaps += count_in(calls_[i], "number") != count_in(calls_[i - 1], "number") + 1 ? 1 : 0;
    return gaps;
  }

  double y_of(const std::string& lane) const {
    const auto index = std::ranges::find(lanes_, lane) - lanes_.begin();
    return kLanesTop + kLaneHeight * (static_cast<double>(index) + 0.5);
  }

  void draw_call(Svg& svg, const Json& call, double x, bool is_made) const {
    const double y = y_of(path_of(call));
    const std::string blame = text_in(call, "blame");
    const bool is_sync = text_in(call, "kind") == "sync";
    if (const std::string to = text_in(call, "to"); !to.empty()) {
      svg.line(x, y, x, y_of(to), is_made ? "edge" : "rule");
      svg.rect(x - 3, y_of(to) - 3, 6, 6, is_made ? "head" : "fail");
    }
    const char* const paint = !is_made         ? "call-to-come"
                              : !blame.empty() ? "call-blamed"
                              : is_sync        ? "ok"
                                               : "call";
    svg.rect(x - kBox / 2, y - kBox / 2, kBox, kBox, paint,
             fmt::format("call {}: {}", count_in(call, "number"), text_in(call, "text")));
    svg.text(x, y + 4, letter_of(text_in(call, "kind")),
             !is_made                   ? "small"
             : is_sync && blame.empty() ? "inside"
                                        : "",
             kMiddle);
    if (is_made && member(call, "is_acknowledged") == true)
      svg.arrow_down(x + kStep / 4, y_of(kAcksLane) + 4);
  }

  const Json& crash_;
  const Json& calls_;
  std::vector<std::string> lanes_;
  std::vector<std::string> names_;  // of the lanes
  double names_width_ = 0;
};

std::string call_table(const Json& crash) {
  Table table("The same calls", {{"call", true}, {"time, s", true}, {"what"}, {"remark"}});
  for (const Json& call : member(crash, "calls")) {
    const std::string blame = text_in(call, "blame");
    const bool is_made = count_in(call, "number") <= count_in(crash, "after_call");
    std::string remark = is_made ? blame : "never made";
    if (is_made && member(call, "is_acknowledged") == true)
      remark += remark.empty() ? "then an acknowledgement" : "; then an acknowledgement";
    table.row({with_commas(count_in(call, "number")),
               seconds_number(static_cast<std::int64_t>(count_in(call, "at_ns")), 6),
               markup(text_in(call, "text")), markup(remark)},
              blame.empty() ? "" : "hit");
  }
  return std::move(table).finish();
}

}  // namespace

std::string crash_section(const RunFiles& run) {
  const Json crash = parsed(run.crash_json);
  if (!member(crash, "calls").is_array()) return "";
  const std::string legend = fmt::format(
      "<p class=\"dim\">{} of {}. W writes, S syncs, C creates, M makes a folder, R renames, L "
      "links, X "
      "removes, T sets the size, A changes attributes. The failure needs the calls with a thick "
      "red "
      "frame.</p>\n",
      with_commas(member(crash, "calls").size()), counted(count_in(crash, "calls_in_all"), "call"));
  return section(
      "calls", "The calls of each file",
      CallFigure(crash).draw() + legend + "<p>This command leaves the disk in a new folder:</p>\n" +
          run_command_box(run.replay + " --disk disk") +
          "<details><summary>As a table</summary>\n" + call_table(crash) + "</details>\n");
}

}  // namespace plumbline::reports
