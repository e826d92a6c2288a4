#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "reports/campaign/sufficiency.h"
#include "reports/campaign/suite_formats.h"
#include "reports/campaign/tested.h"
#include "reports/campaign/tracking.h"
#include "reports/terminal.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kNameMax = 28;
constexpr std::size_t kTerminalSentenceMax = 900;

constexpr std::size_t kColumnMin = 8;

// A column for what a reader looks for even if there is none of it, and for what there is.
std::vector<SeedVerdict> columns_for(const SuiteSummary& summary) {
  std::vector<SeedVerdict> columns = {SeedVerdict::kPass};
  for (const SeedVerdict verdict : kAllSeedVerdicts) {
    const bool rare = verdict > SeedVerdict::kLiveness && count_of(summary.verdicts, verdict) == 0;
    if (!rare && verdict != SeedVerdict::kPass) columns.push_back(verdict);
  }
  return columns;
}

struct Layout {
  std::vector<SeedVerdict> columns;
  std::size_t name_width = kColumnMin;
  bool colour = false;
};

std::size_t width_of(SeedVerdict verdict) {
  return std::max(look_of(verdict).name.size(), kColumnMin);
}

std::string row(const Layout& layout, std::string_view name, const VerdictCounts& counts) {
  std::string out =
      fmt::format("{:<{}} {:>9}", name, layout.name_width, with_commas(total_of(counts)));
  for (const SeedVerdict verdict : layout.columns) {
    const std::uint64_t count = count_of(counts, verdict);
    const std::string number = fmt::format(" {:>{}}", with_commas(count), width_of(verdict));
    out += coloured(number, verdict, layout.colour && count > 0);
  }
  return out + "\n";
}

std::string header(const Layout& layout, const SuiteSummary& summary) {
  std::string out = fmt::format("{:<{}} {:>9}", summary.row_heading(), layout.name_width,
                                std::string(summary.seed_noun()) + "s");
  for (const SeedVerdict verdict : layout.columns) {
    out += fmt::format(" {:>{}}", look_of(verdict).name, width_of(verdict));
  }
  return out + "\n";
}

std::string totals(const SuiteSummary& summary) {
  const OutcomeCounts& ops = summary.operations;
  if (summary.crash_points) return {};  // a note has their share
  if (summary.events == 0 || summary.functions.empty()) return summary.describe_size() + "\n";
  return fmt::format("{}\n{}: {} ok, {} fail, {} unknown; {}\n", summary.describe_size(),
                     counted(ops.total(), "operation"), percent_text(ops.ok, ops.total()),
                     percent_text(ops.fail, ops.total()), percent_text(ops.unknown, ops.total()),
                     counted(summary.events, "event"));
}

std::string first_write_lines(const SuiteSummary& summary) {
  const std::vector<FirstWriteRow> rows = first_write_rows(summary.first_writes);
  if (rows.empty()) return {};
  const bool has_timeouts = has_election_timeouts(summary.first_writes);
  std::string out = fmt::format("\n{:<20} {:>6} {:>8} {:>10} {:>9} {:>9}{}\n", "first write after",
                                "since", "times", "median ms", "p95 ms", "max ms",
                                has_timeouts ? "   election timeouts" : "");
  for (const FirstWriteRow& row : rows) {
    const std::vector<std::string>& c = row.cells;
    out += fmt::format("{:<20} {:>6} {:>8} {:>10} {:>9} {:>9}", shortened(plain(row.kind), 20),
                       c[0], c[1], c[2], c[3], c[4]);
    if (has_timeouts) out += fmt::format("   {:>6} {:>6} {:>6}", c[5], c[6], c[7]);
    out += c[8].empty() || c[8] == "0" ? "\n" : "  never " + c[8] + "\n";
  }
  return out;
}

std::string cautions(const SuiteSummary& summary) {
  std::string out;
  for (const auto& [name, counts] : summary.functions) {
    if (counts.ok == 0) out += fmt::format("caution: {} never succeeded\n", plain(name));
  }
  for (const auto& [what, count] : summary.cautions)
    out += fmt::format("caution: {}: {}\n", plain(what), with_commas(count));
  std::vector<std::string> idle;
  for (const auto& [kind, counts] : summary.faults) {
    if (counts.drawn > 0 && counts.struck == 0 && !summary.faults_impossible.contains(kind))
      idle.push_back(plain(kind));
  }
  if (!idle.empty())
    out += fmt::format("caution: these faults never had an effect: {}\n", fmt::join(idle, ", "));
  for (const std::string& reason : insufficiencies(summary)) {
    out += "too little was tested: " + plain(reason) + "\n";
  }
  if (!summary.has_memory) {
    for (const std::string& gone : summary.gone) out += "gone: " + plain(gone) + "\n";
  }
  for (const std::string& note : summary.notes) out += "note: " + plain(note) + "\n";
  return out;
}

std::string cluster_lines(const SuiteSummary& summary, const Cluster& cluster, bool colour) {
  const std::string status = summary.status_of(cluster);
  std::string out =
      coloured(std::string(look_of(cluster.verdict).word), cluster.verdict, colour) +
      fmt::format("  {}  {}, first {} of {}{}{}\n", plain(cluster.shape()),
                  counted(cluster.count, summary.seed_noun()), seed_text(cluster.first().seed),
                  plain(cluster.first().scenario), status.empty() ? "" : "; ", status);
  if (!cluster.sentence.empty())
    out += "  " + plain(shortened(cluster.sentence, kTerminalSentenceMax)) + "\n";
  for (const std::string_view line : lines_of(cluster.stacks))
    out += "    " + plain(shortened(line, kTerminalSentenceMax)) + "\n";
  if (!cluster.identity.empty()) out += "  identity: " + plain(cluster.identity) + "\n";
  for (const Trait& trait : cluster.traits) out += "  has " + plain(trait.text()) + "\n";
  if (!cluster.frequent_faults.empty()) {
    out += "  most frequent faults: " + plain(cluster.frequent_faults) + "\n";
  }
  if (!cluster.preemptions.empty())
    out += "  the shrunk run preempts " + plain(cluster.preemptions) + "\n";
  if (!cluster.first().replay.empty()) out += "  replay:  " + plain(cluster.first().replay) + "\n";
  if (summary.crash_points && !cluster.first().run.empty())
    out += "  files:   " + plain(cluster.first().replay) + " --disk disk\n";
  return out;
}

}  // namespace

std::string suite_table(const SuiteSummary& summary, const TableOptions& options) {
  Layout layout{.columns = columns_for(summary), .colour = options.colour};
  for (const auto& [name, counts] : summary.rows()) {
    layout.name_width = std::max(layout.name_width, std::min(plain(name).size(), kNameMax));
  }
  std::string out = summary.properties.text(summary.total()) + header(layout, summary);
  for (const auto& [name, counts] : summary.rows()) {
    out += row(layout, shortened(name, kNameMax), counts);
  }
  if (summary.rows().size() != 1) out += row(layout, "all", summary.verdicts);
  out += "\n" + totals(summary);
  if (summary.failures() == 0) out += tested_lines(summary);
  for (const auto& [scenario, traffic] : summary.traffic)
    out += (summary.rows().size() > 1 ? plain(scenario) + ":\n" : "") + traffic.text();
  if (options.waits) out += first_write_lines(summary);
  out += cautions(summary);
  for (std::size_t i = 0; i < summary.clusters.size() && i < options.clusters_max; ++i) {
    const Cluster& cluster = summary.clusters[i];
    out += "\n" + cluster_lines(summary, cluster, options.colour);
  }
  if (summary.clusters.size() > options.clusters_max) {
    out += fmt::format("\n... and {} more groups of failures in suite.html\n",
                       summary.clusters.size() - options.clusters_max);
  }
  const std::string others = tracked_lines(summary);
  return without_ci_commands(others.empty() ? out : out + "\n" + others);
}

}  // namespace plumbline::reports
