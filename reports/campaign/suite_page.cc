#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "reports/campaign/sufficiency.h"
#include "reports/campaign/suite_formats.h"
#include "reports/campaign/tested.h"
#include "reports/campaign/tracking.h"
#include "reports/page.h"
#include "reports/run/stacks.h"
#include "reports/run_links.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kClustersMax = 200;
constexpr std::size_t kGroupSentenceMax = 2'000;
constexpr std::size_t kSlowest = 20;

SeedVerdict worst_of(const SuiteSummary& summary) {
  if (const auto open = summary.worst_open_failure()) return *open;
  if (count_of(summary.verdicts, SeedVerdict::kInfrastructure) > 0)
    return SeedVerdict::kInfrastructure;
  const bool suffices = summary.total() > 0 && insufficiencies(summary).empty();
  return suffices ? SeedVerdict::kPass : SeedVerdict::kIndeterminate;
}

std::string headline(const SuiteSummary& summary) {
  if (summary.total() == 0) return "Nothing ran";
  const std::string seeds = counted(summary.total(), summary.seed_noun());
  const bool is_open = summary.worst_open_failure().has_value();
  if (summary.failures() == 0 && is_open) return "no failure in " + seeds + ", but a retest fails";
  if (summary.failures() == 0) {
    return "no failure in " + seeds +
           (insufficiencies(summary).empty() ? "" : ", but too little was tested");
  }
  std::string line = fmt::format("{} of {} failed, in {}", with_commas(summary.failures()), seeds,
                                 counted(summary.clusters.size(), "group"));
  if (!is_open) return line + ", all accepted";
  for (const Standing news : {Standing::kNew, Standing::kBackAgain}) {
    const auto count = std::ranges::count(summary.tracked, news, &TrackedFailure::standing);
    if (summary.has_memory && count > 0) line += fmt::format("; {} {}", count, name_of(news));
  }
  return line;
}

// The pass first, and then the other verdicts that occur.
std::vector<SeedVerdict> verdicts_shown(const SuiteSummary& summary) {
  std::vector<SeedVerdict> shown = {SeedVerdict::kPass};
  for (const SeedVerdict verdict : kAllSeedVerdicts) {
    if (verdict != SeedVerdict::kPass && count_of(summary.verdicts, verdict) > 0)
      shown.push_back(verdict);
  }
  return shown;
}

// A real run has no events, and the events of a crash point are only those of its check.
bool has_simulated_seeds(const SuiteSummary& summary) {
  return summary.events > 0 && !summary.crash_points;
}

std::string strip(const SuiteSummary& summary) {
  const SeedVerdict worst = worst_of(summary);
  const OutcomeCounts& ops = summary.operations;
  std::string html =
      fmt::format("<div class=\"strip {}\">\n<h1>{} {}</h1>\n<dl class=\"facts\">\n",
                  look_of(worst).name, verdict_badge(worst), markup(headline(summary)));
  html += fact("date", summary.occasion.date) + fact("commit", summary.occasion.commit);
  for (const SeedVerdict verdict : verdicts_shown(summary)) {
    const VerdictLook& look = look_of(verdict);
    html += fact(fmt::format("{} {}", look.icon, look.name),
                 with_commas(count_of(summary.verdicts, verdict)));
  }
  if (has_simulated_seeds(summary)) {
    html += fact("simulated time",
                 summary.virtual_hours() < 1
                     ? fmt::format("{:.1f} s", static_cast<double>(summary.virtual_ms) / 1e3)
                     : fmt::format("{:.2f} hours", summary.virtual_hours()));
    html +=
        fact("seeds per processor second", fmt::format("{:.1f}", summary.seeds_per_cpu_second()));
    html += fact("events", with_commas(summary.events));
  }
  if (ops.total() > 0) {
    html += fact("operations",
                 fmt::format("{}: {} ok, {} failed, {} unknown", with_commas(ops.total()),
                             percent_text(ops.ok, ops.total()), percent_text(ops.fail, ops.total()),
                             percent_text(ops.unknown, ops.total())));
  }
  return html + fact("build", fmt::format("{}", fmt::join(summary.builds, ", "))) +
         "</dl>\n</div>\n";
}

// Only the words for a name that could lead anywhere else: the results may have come from another
// machine.
std::string link_to(const std::string& run, const std::string& words) {
  return is_run_folder(run) ? page_link(run + "/report.html", words) : words;
}

std::string replay_boxes(const Cluster& cluster) {
  const SeedLine& first = cluster.first();
  if (!is_run_folder(first.run)) return command_box(first.replay);
  return run_command_box(first.replay, first.run) + seed_command_box(cluster.replay_by_seed);
}

std::string cluster_html(const SuiteSummary& summary, const Cluster& cluster) {
  const std::string status = summary.status_of(cluster);
  std::string html = fmt::format(
      "<div class=\"strip {}\">\n<h3>{} {}: {}{}{}</h3>\n<p>{}</p>\n",
      look_of(cluster.verdict).name, verdict_badge(cluster.verdict),
      markup(shortened(cluster.shape(), 200)), counted(cluster.count, summary.seed_noun()),
      status.empty() ? "" : ", ", status, markup(shortened(cluster.sentence, kGroupSentenceMax)));
  if (!cluster.explained_run.empty()) {
    html += "<p><b>" + link_to(cluster.explained_run, "The shrunk run, with its chain of causes") +
            "</b></p>\n";
  }
  if (!cluster.stacks.empty()) html += stacks_box(cluster.stacks);
  if (!cluster.preemptions.empty())
    html += "<p>It preempts " + markup(cluster.preemptions) + ".</p>\n";
  if (!cluster.identity.empty())
    html += "<p>Identity: <code>" + markup(cluster.identity) + "</code></p>\n";
  std::string traits;
  for (const Trait& trait : cluster.traits) traits += "<li>" + markup(trait.text()) + "\n";
  if (!traits.empty())
    html += "<p>Unlike most passing seeds, these have:</p>\n<ul>\n" + traits + "</ul>\n";
  if (!cluster.frequent_faults.empty()) {
    html += "<p>Most frequent faults: " + markup(cluster.frequent_faults) + "</p>\n";
  }
  html += replay_boxes(cluster) + (summary.crash_points ? "<p>Disks:" : "<p>Seeds:");
  const char* before = "";
  for (const SeedLine& line : cluster.examples) {
    html += fmt::format("{} {} of {}", before, link_to(line.run, seed_text(line.seed)),
                        markup(line.scenario));
    before = ";";
  }
  const std::uint64_t more = cluster.count - std::min(cluster.count, cluster.examples.size());
  if (more > 0) html += fmt::format(" and {} more", with_commas(more));
  return html + "</p>\n</div>\n";
}

std::string clusters(const SuiteSummary& summary) {
  std::string gone;
  for (const std::string& signature : summary.gone) {
    if (summary.has_memory) break;
    gone += "<p>Gone since the baseline: " + markup(shortened(signature, 200)) + "</p>\n";
  }
  if (summary.clusters.empty()) return gone;
  std::string html;
  for (std::size_t i = 0; i < summary.clusters.size() && i < kClustersMax; ++i) {
    html += cluster_html(summary, summary.clusters[i]);
  }
  if (summary.clusters.size() > kClustersMax) {
    html += banner(fmt::format("{} more groups of failures are in suite.json, under clusters",
                               summary.clusters.size() - kClustersMax));
  }
  return section("failures", "Failures, grouped by signature", html + gone);
}

std::string verdict_table(const SuiteSummary& summary, const std::string& heading,
                          const std::map<std::string, VerdictCounts>& rows) {
  const std::string seeds = std::string(summary.seed_noun()) + "s";
  const std::vector<SeedVerdict> verdicts = verdicts_shown(summary);
  std::vector<Column> columns = {{heading}, {seeds, true}};
  for (const SeedVerdict verdict : verdicts) columns.push_back({look_of(verdict).name, true});
  Table table("Verdicts by " + heading, columns);
  for (const auto& [name, counts] : rows) {
    std::vector<std::string> cells = {markup(name), with_commas(total_of(counts))};
    for (const SeedVerdict verdict : verdicts)
      cells.push_back(with_commas(count_of(counts, verdict)));
    table.row(cells);
  }
  return std::move(table).finish();
}

std::string verdict_tables(const SuiteSummary& summary) {
  return section("stores", "Stores", verdict_table(summary, "store", summary.stores)) +
         section("scenarios", "Scenarios", verdict_table(summary, "scenario", summary.scenarios));
}

std::string matrix_cell(const MatrixCell& cell) {
  std::string html = with_commas(cell.seeds);
  if (cell.failures > 0) html += fmt::format(" <b>✖ {}</b>", with_commas(cell.failures));
  if (cell.indeterminate > 0) html += fmt::format(" ? {}", with_commas(cell.indeterminate));
  return html;
}

// A kind per row, because there are many kinds and few scenarios.
std::string matrix(const SuiteSummary& summary) {
  std::set<std::string> kinds;
  for (const auto& [scenario, row] : summary.matrix) {
    for (const auto& [kind, cell] : row) kinds.insert(kind);
  }
  if (summary.faults.empty()) return "";
  std::vector<Column> columns = {{"fault that struck"}};
  for (const auto& [scenario, row] : summary.matrix) columns.push_back({scenario, true});
  Table table("Seeds by scenario and fault kind (✖ failed, ? indeterminate)", columns);
  for (const std::string& kind : kinds) {
    std::vector<std::string> cells = {markup(kind)};
    for (const auto& [scenario, row] : summary.matrix) {
      const auto found = row.find(kind);
      cells.push_back(found == row.end() ? "" : matrix_cell(found->second));
    }
    table.row(cells);
  }
  return section("matrix", "Scenario and fault kind", std::move(table).finish());
}

std::string functions(const SuiteSummary& summary) {
  Table table(
      "Operations by outcome",
      {{"operation"}, {"ok", true}, {"failed", true}, {"unknown", true}, {"share ok", true}, {""}});
  for (const auto& [name, counts] : summary.functions) {
    table.row({markup(name), with_commas(counts.ok), with_commas(counts.fail),
               with_commas(counts.unknown), percent_text(counts.ok, counts.total()),
               counts.ok == 0 ? "<b>⚠ never succeeded</b>" : ""});
  }
  return section("operations", "Operations", std::move(table).finish());
}

std::string faults(const SuiteSummary& summary) {
  Table table("Faults", {{"kind"}, {"drawn", true}, {"struck", true}, {"seeds", true}, {""}});
  for (const auto& [kind, counts] : summary.faults) {
    std::string remark;
    if (counts.struck == 0) remark = "<b>⚠ never struck</b>";
    if (summary.faults_impossible.contains(kind)) remark += " not possible in some clusters";
    table.row({markup(kind), with_commas(counts.drawn), with_commas(counts.struck),
               with_commas(counts.seeds_struck), remark});
  }
  for (const std::string& kind : summary.faults_impossible) {
    if (!summary.faults.contains(kind)) table.row({markup(kind), "-", "-", "-", "not possible"});
  }
  return section("faults", "Faults", std::move(table).finish());
}

std::string first_writes(const SuiteSummary& summary) {
  std::vector<Column> columns = {{"fault"}, {"since"}};
  const std::vector<std::string> headings =
      columns_that_apply(first_write_headings(), summary.first_writes);
  for (std::size_t i = 1; i < headings.size(); ++i) columns.push_back({headings[i], true});
  Table table(
      "Time from a fault to the answer of the first successful write that was called after it",
      columns);
  for (const FirstWriteRow& row : first_write_rows(summary.first_writes)) {
    std::vector<std::string> cells = {markup(row.kind)};
    for (std::string& text : columns_that_apply(row.cells, summary.first_writes))
      cells.push_back(std::move(text));
    table.row(cells);
  }
  return section("first-writes", "First write after each fault", std::move(table).finish());
}

std::string traffic_section(const SuiteSummary& summary) {
  std::string html;
  for (const auto& [scenario, traffic] : summary.traffic)
    html += "<h3>" + markup(scenario) + "</h3>\n<pre>" + markup_lines(traffic.text()) + "</pre>\n";
  return html.empty() ? "" : section("traffic", "Messages and latencies", html);
}

std::string excuses(const SuiteSummary& summary) {
  const std::string sums = summary.describe_excuses();
  if (sums.empty()) return "";
  Table table("What was not judged", {{"case"}, {"treatment"}, {"times", true}});
  for (const auto& [name, count] : summary.excuses)
    table.row({markup(name), "excused", with_commas(count)});
  for (const auto& [name, count] : summary.skipped)
    table.row({markup(name), "skipped", with_commas(count)});
  return section("excuses", "What was not judged",
                 "<p>" + sums + "</p>\n" + std::move(table).finish());
}

// A narrow window may break the name after each of its words.
std::string probe_name_html(const std::string& name) {
  std::string html;
  for (const char c : markup(name)) {
    html += c;
    if (c == '.' || c == '_') html += "<wbr>";
  }
  return html;
}

// tested_section() names those that no seed has reached.
std::string probes(const SuiteSummary& summary) {
  if (summary.probes.empty()) return "";
  Table table("Probes that were reached",
              {{"branch"}, {"times", true}, {"seeds", true}, {"seeds with a fault there", true}},
              Table::Filter::kBox);
  std::vector<std::string> required;
  for (const auto& [name, counts] : summary.probes) {
    if (counts.hits == 0 && counts.required) required.push_back(name);
    if (counts.hits == 0) continue;
    table.row({probe_name_html(name), with_commas(counts.hits), with_commas(counts.seeds),
               with_commas(counts.seeds_with_fault)});
  }
  std::string html = fmt::format(
      "<p>{} of {} probes were reached. Each probe marks a rare branch of the code.</p>\n",
      summary.probes.size() - summary.probes_never_reached().size(), summary.probes.size());
  if (!required.empty()) {
    html += fmt::format("<p>Never reached, but required from {} seeds on: {}</p>\n",
                        with_commas(kProbesRequiredFrom),
                        markup(fmt::format("{}", fmt::join(required, ", "))));
  }
  return folded_section("probes", "Probes", html + std::move(table).finish());
}

std::string slowest(const SuiteSummary& summary) {
  if (!has_simulated_seeds(summary)) return "";
  Table table("Seeds by processor time", {{"scenario"},
                                          {"seed"},
                                          {"verdict"},
                                          {"processor ms", true},
                                          {"simulated s", true},
                                          {"events", true}});
  for (const SeedLine* line : summary.slowest(kSlowest)) {
    table.row({markup(line->scenario), seed_text(line->seed),
               std::string(look_of(line->verdict).name),
               fmt::format("{:.1f}", static_cast<double>(line->cpu_us) / 1000.0),
               fmt::format("{:.1f}", static_cast<double>(line->virtual_ms) / 1000.0),
               with_commas(line->events)});
  }
  return folded_section("slowest", "Slowest seeds", std::move(table).finish());
}

}  // namespace

std::string suite_page(const SuiteSummary& summary, const std::string& never_ran_html) {
  std::string body = strip(summary);
  for (const std::string& reason : insufficiencies(summary)) body += banner(reason);
  for (const auto& [what, count] : summary.cautions)
    body += banner("Caution: " + what + ": " + with_commas(count));
  for (const std::string& note : summary.notes) {
    if (!summary.plain_notes.contains(note)) body += banner(note);
  }
  body += tracked_section(summary) + clusters(summary) + tested_section(summary) +
          summary.properties.html(summary.total()) + verdict_tables(summary) + matrix(summary) +
          functions(summary) + traffic_section(summary) + faults(summary) + first_writes(summary) +
          excuses(summary) + probes(summary) + never_ran_html + slowest(summary);
  return whole_page("Plumbline: " + headline(summary), body);
}

}  // namespace plumbline::reports
