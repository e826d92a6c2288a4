// The failures of tracking.h, for a page, for Markdown and for a terminal.

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "reports/campaign/tracking.h"
#include "reports/figures/svg.h"
#include "reports/page.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kFailuresListed = 200;
constexpr std::size_t kRatesDrawn = 20;

std::vector<const TrackedFailure*> listed_failures(const SuiteSummary& summary) {
  std::vector<const TrackedFailure*> listed;
  for (const TrackedFailure& failure : summary.tracked) {
    if (summary.has_memory && failure.standing != Standing::kFixedBefore &&
        listed.size() < kFailuresListed)
      listed.push_back(&failure);
  }
  return listed;
}

std::span<const Share> drawn_rates(const TrackedFailure& failure) {
  return {failure.rates.data() + failure.rates.size() - std::min(failure.rates.size(), kRatesDrawn),
          std::min(failure.rates.size(), kRatesDrawn)};
}

// From 0 to 1, beside the highest of these rates.
double height_of(const Share& rate, std::span<const Share> all) {
  double highest = 0;
  for (const Share& other : all) highest = std::max(highest, other.value());
  return highest == 0 ? 0 : rate.value() / highest;
}

// A bar for each campaign, the latest on the right. One that lacked its scenarios leaves a gap.
std::string rate_figure(const TrackedFailure& failure) {
  constexpr double kStep = 7;
  constexpr double kHeight = 26;
  const std::span<const Share> rates = drawn_rates(failure);
  Svg svg(kStep * kRatesDrawn, kHeight, "Share of the seeds with this failure, by campaign");
  double x = kStep * static_cast<double>(kRatesDrawn - rates.size());
  for (const Share& rate : rates) {
    const double height = 2 + (kHeight - 2) * height_of(rate, rates);
    if (rate.whole > 0) {
      svg.rect(x, kHeight - height, kStep - 2, height, rate.part > 0 ? "witness-mark" : "faint",
               with_commas(rate.part) + " of " + counted(rate.whole, "seed"));
    }
    x += kStep;
  }
  return std::move(svg).finish();
}

std::string rate_blocks(const TrackedFailure& failure) {
  constexpr std::string_view kBlocks[] = {"▂", "▃", "▄", "▅", "▆", "▇", "█"};
  const std::span<const Share> rates = drawn_rates(failure);
  std::string blocks;
  for (const Share& rate : rates) {
    const auto level = static_cast<std::size_t>(6 * height_of(rate, rates));
    blocks += rate.whole == 0 ? "·" : rate.part == 0 ? "▁" : kBlocks[level];
  }
  return blocks;
}

}  // namespace

std::string tracked_section(const SuiteSummary& summary) {
  const std::vector<const TrackedFailure*> listed = listed_failures(summary);
  if (listed.empty()) return "";
  Table table("Failures of this campaign and of earlier ones",
              {{"status"}, {"failure"}, {"now"}, {"first failed"}, {"last failed"}, {"rate"}});
  const auto when = [](const Occasion& occasion) {
    return fmt::format("<span class=\"nowrap mono\">{}<br>{}</span>",
                       markup(Occasion{occasion.commit, ""}.text()), markup(occasion.date));
  };
  for (const TrackedFailure* failure : listed) {
    const std::string& until = failure->accepted_until;
    table.row({fmt::format("<b class=\"nowrap\">{}</b>{}", name_of(failure->standing),
                           until.empty() ? ""
                                         : "<br><span class=\"nowrap\">accepted until " +
                                               markup(until) + "</span>"),
               "<code>" + markup(failure->identity) + "</code>", markup(failure->evidence),
               when(failure->first), when(failure->last), rate_figure(*failure)},
              failure->fails_now() && until.empty() ? "hit" : "");
  }
  return section("tracked", "What is new, and what is fixed", std::move(table).finish());
}

std::string tracked_markdown(const SuiteSummary& summary) {
  std::string rows;
  for (const TrackedFailure* failure : listed_failures(summary)) {
    rows += fmt::format(
        "| {} | {} | {} | {} | {} | {} |\n", markdown(failure->status()),
        markdown(shortened(failure->identity, 200)), markdown(shortened(failure->evidence, 500)),
        markdown(failure->first.text()), markdown(failure->last.text()), rate_blocks(*failure));
  }
  if (rows.empty()) return rows;
  return "| status | failure | now | first failed | last failed | rate |\n"
         "|---|---|---|---|---|---|\n" +
         rows + "\n";
}

std::string tracked_lines(const SuiteSummary& summary) {
  std::string lines;
  for (const TrackedFailure* failure : listed_failures(summary)) {
    if (!failure->rates.empty() && failure->rates.back().part > 0) continue;
    lines += fmt::format("{}: {}\n  {}\n", plain(failure->status()), plain(failure->identity),
                         plain(failure->evidence));
  }
  return lines;
}

}  // namespace plumbline::reports
