#include <fmt/format.h>

#include "reports/campaign/sufficiency.h"
#include "reports/campaign/suite_formats.h"
#include "reports/campaign/tested.h"
#include "reports/campaign/tracking.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kBytesMax = 900 * 1024;
constexpr std::size_t kClusters = 50;
constexpr std::size_t kTextMax = 500;

std::string text_cell(std::string_view value) { return markdown(shortened(value, kTextMax)); }

// A fence longer than any run of backticks in the command, so that the command cannot leave it.
std::string fenced(std::string_view command) {
  const std::string text = plain(command);
  std::string fence = "```";
  while (text.find(fence) != std::string::npos) fence += '`';
  return fence + "\n" + text + "\n" + fence + "\n";
}

std::string markdown_headline(const SuiteSummary& summary) {
  const std::string when = summary.occasion.text();
  return summary.describe_size() + (when.empty() ? "" : "; " + text_cell(when)) + "\n\n";
}

std::string verdict_table(const SuiteSummary& summary) {
  std::string out = fmt::format("| {} |", summary.row_heading());
  for (const SeedVerdict verdict : kAllSeedVerdicts) {
    out += fmt::format(" {} {} |", look_of(verdict).icon, look_of(verdict).name);
  }
  out += "\n|---|--:|--:|--:|--:|--:|--:|--:|\n";
  const auto row = [&out](std::string_view name, const VerdictCounts& counts) {
    out += fmt::format("| {} |", name);
    for (const std::uint64_t count : counts) out += fmt::format(" {} |", with_commas(count));
    out += '\n';
  };
  for (const auto& [name, counts] : summary.rows()) row(text_cell(name), counts);
  row("**all**", summary.verdicts);
  return out + "\n";
}

std::string cluster_text(const SuiteSummary& summary, const Cluster& cluster) {
  const std::string status = summary.status_of(cluster);
  const VerdictLook& look = look_of(cluster.verdict);
  std::string out =
      fmt::format("### {} {}: {} ({}{}{})\n\n{}\n\n", look.icon, look.word,
                  text_cell(cluster.shape()), counted(cluster.count, summary.seed_noun()),
                  status.empty() ? "" : ", ", status, text_cell(cluster.sentence));
  if (!cluster.identity.empty()) out += "Identity: " + text_cell(cluster.identity) + "\n\n";
  if (!cluster.explained_run.empty())
    out += "Shrunk and explained: " + text_cell(cluster.explained_run) + "/report.html\n\n";
  if (!cluster.preemptions.empty())
    out += "The shrunk run preempts " + text_cell(cluster.preemptions) + "\n\n";
  for (const Trait& trait : cluster.traits) out += "- has " + text_cell(trait.text()) + "\n";
  if (!cluster.traits.empty()) out += "\n";
  if (!cluster.frequent_faults.empty()) {
    out += "Most frequent faults: " + text_cell(cluster.frequent_faults) + "\n\n";
  }
  const std::string& replay =
      cluster.portable_replay.empty() ? cluster.first().replay : cluster.portable_replay;
  if (!replay.empty()) out += fenced(replay) + "\n";
  return out;
}

std::string cluster_sections(const SuiteSummary& summary) {
  std::string out;
  std::size_t told = 0;
  for (const Cluster& cluster : summary.clusters) {
    std::string text = cluster_text(summary, cluster);
    if (told == kClusters || out.size() + text.size() > kBytesMax / 2) break;
    out += text;
    ++told;
  }
  if (told < summary.clusters.size()) {
    out += fmt::format("... and {} more in suite.html.\n\n", summary.clusters.size() - told);
  }
  for (std::size_t i = 0; !summary.has_memory && i < summary.gone.size() && i < kClusters; ++i) {
    out += "Gone since the baseline: " + text_cell(summary.gone[i]) + "\n\n";
  }
  return out;
}

std::string function_table(const SuiteSummary& summary) {
  std::string out = "| operation | ok | fail | unknown |\n|---|--:|--:|--:|\n";
  for (const auto& [name, counts] : summary.functions) {
    out += fmt::format("| {} | {} | {} | {} |\n", text_cell(name), with_commas(counts.ok),
                       with_commas(counts.fail), with_commas(counts.unknown));
  }
  return out + "\n";
}

std::string first_write_table(const SuiteSummary& summary) {
  const std::vector<FirstWriteRow> rows = first_write_rows(summary.first_writes);
  if (rows.empty()) return {};
  std::string out =
      "Time from a fault to the answer of the first successful write that was called after "
      "it:\n\n| fault |";
  std::string line = "|---|";
  for (const std::string& heading :
       columns_that_apply(first_write_headings(), summary.first_writes)) {
    out += " " + heading + " |";
    line += "--:|";
  }
  out += "\n" + line + "\n";
  for (const FirstWriteRow& row : rows) {
    out += "| " + text_cell(row.kind) + " |";
    for (const std::string& number : columns_that_apply(row.cells, summary.first_writes))
      out += " " + number + " |";
    out += "\n";
  }
  return out + "\n";
}

std::string probe_list(const SuiteSummary& summary) {
  if (summary.probes.empty()) return {};
  const auto never = summary.probes_never_reached();
  std::string out = fmt::format("{} of {} probes reached.", summary.probes.size() - never.size(),
                                summary.probes.size());
  // A short campaign misses most probes, and suite.html lists them all.
  const std::vector<std::string> lacking = summary.lacking_probes();
  if (!lacking.empty()) out += " Required, but never reached:";
  for (const std::string& name : lacking) {
    if (out.size() > 10'000) return out + " ...\n";
    out += " " + text_cell(name) + ";";
  }
  return out + "\n";
}

}  // namespace

std::string suite_markdown(const SuiteSummary& summary) {
  std::string out = "## Plumbline\n\n" + markdown_headline(summary);
  for (std::size_t i = 0; i < summary.notes.size() && i < 20; ++i) {
    out += "> Note: " + text_cell(summary.notes[i]) + "\n\n";
  }
  for (const std::string& reason : insufficiencies(summary)) {
    out += "> **Too little was tested:** " + text_cell(reason) + "\n\n";
  }
  for (const auto& [what, count] : summary.cautions)
    out += "> **Caution:** " + text_cell(what) + ": " + with_commas(count) + "\n\n";
  out += tested_markdown(summary) + summary.properties.markdown_table(summary.total());
  out += tracked_markdown(summary) + verdict_table(summary) + cluster_sections(summary);
  if (!summary.functions.empty()) out += function_table(summary);
  out += first_write_table(summary) + probe_list(summary);
  if (const std::string line = summary.describe_excuses(); !line.empty()) out += "\n" + line + "\n";
  if (out.size() <= kBytesMax) return out;
  // Thousands of scenarios: the totals and the failures are what must not be lost.
  return "## Plumbline\n\n" + markdown_headline(summary) + cluster_sections(summary);
}

}  // namespace plumbline::reports
