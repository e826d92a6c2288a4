#include "reports/run/run_page.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "checker/guarantees/ending.h"
#include "checker/history/text.h"
#include "checker/verdict/loss.h"
#include "reports/campaign/tracked_failure.h"
#include "reports/diagram/facts.h"
#include "reports/diagram/page_files.h"
#include "reports/diagram/section.h"
#include "reports/figures/cycle_figure.h"
#include "reports/figures/order_figure.h"
#include "reports/figures/performance_figure.h"
#include "reports/figures/svg.h"
#include "reports/page.h"
#include "reports/row_budget.h"
#include "reports/run/crash_section.h"
#include "reports/run/lead_up.h"
#include "reports/run/log_section.h"
#include "reports/run/operation_table.h"
#include "reports/run/proof.h"
#include "reports/run/stacks.h"
#include "reports/run/standstill.h"
#include "reports/run_links.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

using checker::Operation;

constexpr std::size_t kHeadingCharactersMax = 64;
constexpr std::size_t kLeadCharactersMax = 600;

std::string sentence_of(const RunFiles& run) {
  if (!run.sentence.empty()) return run.sentence;
  const checker::Report* finding = run.finding();
  if (finding != nullptr && !finding->sentence.empty()) return finding->sentence;
  return std::string(look_of(run.verdict).meaning);
}

// ---- the first screen ----

// As many of the first words as fit.
std::string beginning_of(const std::string& text, std::size_t characters_max) {
  const std::string line = text.substr(0, text.find('\n'));
  if (line.size() <= characters_max) return line;
  const std::size_t blank = line.rfind(' ', characters_max);
  return blank == std::string::npos ? shortened(line, characters_max)
                                    : line.substr(0, blank) + " …";
}

// A long sentence is folded after its beginning. That of a crash point ends with the missing sync,
// and only its paths make it long.
std::string lead_of(const RunFiles& run) {
  const std::string sentence = sentence_of(run);
  if (sentence.size() <= kLeadCharactersMax || !run.crash_json.empty())
    return "<p>" + markup(sentence) + "</p>\n";
  return "<details><summary>" + markup(beginning_of(sentence, kLeadCharactersMax / 2)) +
         "</summary><p>" + markup(sentence) + "</p></details>\n";
}

std::string heading_of(const RunFiles& run) {
  const checker::Report* finding = run.finding();
  std::string heading = run.property;
  if (run.verdict == SeedVerdict::kPass) return "no check has failed";
  if (run.sentence.starts_with(checker::kLossHeadline)) return std::string(checker::kLossHeadline);
  if (!run.stalls.empty()) {
    const std::string& stuck = run.stalls.front().text;
    return beginning_of(stuck.substr(0, stuck.find(" (")), kHeadingCharactersMax);
  }
  if (heading == look_of(run.verdict).name)
    return beginning_of(run.sentence.substr(0, run.sentence.find(';')), kHeadingCharactersMax);
  if (finding == nullptr || finding->property != run.property) return heading;
  // The sentence about an ending has the size of the harm.
  if (checker::is_about_ending(*finding, run.history)) return shortened(finding->sentence, 200);
  if (!finding->key.empty()) heading += " of key " + shortened(finding->key, 80);
  if (run.is_real() && !finding->topic.empty()) heading += ": " + finding->topic;
  return heading;
}

// Of `plumbline crash --run`, whose simulation has only the check.
bool is_only_a_check(const RunFiles& run) { return !run.crash_json.empty() && run.is_of_command; }

std::string valid_properties(const RunFiles& run) {
  std::set<std::string> names;
  for (const checker::Report& report : run.reports) {
    if (report.verdict == checker::Verdict::kValid) names.insert(report.property);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string facts_of_time(const RunFiles& run) {
  std::string html;
  if (run.verdict != SeedVerdict::kPass) {
    const TimeWindow window = run.violation_window();
    html += fact("window", seconds_text(window.from_ns) + " .. " + seconds_text(window.to_ns));
    if (run.at_ns) html += fact("found at", seconds_text(*run.at_ns));
    if (run.at_event.value_or(0) != 0) html += fact("at event", with_commas(*run.at_event));
  }
  html += fact(run.is_real() ? "duration" : "simulated time", seconds_text(run.end_ns()));
  if (!run.history.operations.empty()) html += fact("operations", operation_counts(run.history));
  return html + fact("faults", with_commas(run.faults.size()));
}

std::string navigation(const RunFiles& run) {
  const RelatedPages& related = run.related;
  std::vector<std::string> places;
  if (!related.campaign.empty()) places.push_back(page_link(related.campaign, "Campaign"));
  if (!related.original.empty()) places.push_back(page_link(related.original, "Original run"));
  if (places.empty() && related.shrunk.empty() && !run.is_shrunk) return "";
  places.emplace_back(run.is_shrunk ? "<b>Shrunk run</b>" : "<b>This run</b>");
  if (!related.shrunk.empty()) places.push_back(page_link(related.shrunk, "Shrunk run"));
  return fmt::format("<nav aria-label=\"Related pages\">{}</nav>\n", fmt::join(places, " › "));
}

std::string strip(const RunFiles& run) {
  std::string html =
      fmt::format("<div class=\"strip {}\">\n<h1>{} {}</h1>\n{}{}<dl class=\"facts\">\n",
                  look_of(run.verdict).name, verdict_badge(run.verdict), markup(heading_of(run)),
                  sentence_of(run) == heading_of(run) ? "" : lead_of(run), lead_up_html(run));
  html += fact("scenario", run.scenario) + fact(run.crash_json.empty() ? "seed" : "disk", run.seed);
  html += fact("plant", run.plant);
  for (const auto& [name, value] : run.setup) html += fact(name, value);
  html += fact("anomalies", checker::count_anomalies(run.reports));
  if (run.verdict == SeedVerdict::kPass) html += fact("checks", valid_properties(run));
  if (!is_only_a_check(run)) html += facts_of_time(run);
  html += fact("identity", run.identity) + fact("commit", Occasion{run.commit, ""}.text());
  return navigation(run) + html + "</dl>\n</div>\n" + run_command_box(run.replay);
}

// Empty if no operations show the failure.
std::string decisive_operations(const RunFiles& run) {
  const checker::Report* finding = run.finding();
  if (run.verdict == SeedVerdict::kPass || finding == nullptr || finding->witness.empty())
    return "";
  std::string figure = cycle_figure(run.history, *finding);
  if (figure.empty())
    figure = witness_drawn(run.history, finding->witness, broken_in_all(*finding));
  return section("witness", "The decisive operations", figure);
}

// ---- what went wrong ----

std::string other_findings(const RunFiles& run) {
  std::string items;
  for (const checker::Report& report : run.reports) {
    if (report.verdict == checker::Verdict::kValid || &report == run.finding()) continue;
    items +=
        fmt::format("<li><b>{}</b> {}{}: {}\n", checker::name_of(report.verdict),
                    cell(report.property), report.key.empty() ? "" : " of key " + cell(report.key),
                    markup(shortened(report.sentence, 1000)));
  }
  return items.empty() ? "" : "<h3>Other findings</h3>\n<ul>\n" + items + "</ul>\n";
}

std::string losses_of_power(const Trace& trace) {
  constexpr std::size_t kRowsMax = 40;
  Table table("What losses of power took from the disks", {{"time, s", true}, {"node"}, {"what"}});
  std::size_t count = 0;
  for (const TraceRecord& record : trace.records) {
    if (!is_loss(trace, record) || ++count > kRowsMax) continue;
    table.row({seconds_number(record.time_ns, 3), cell(trace.node_name(record.node)),
               cell(trace.text_of(record))});
  }
  if (count == 0) return "";
  return std::move(table).finish() +
         (count > kRowsMax ? "<p>replay --grep _lost prints all " + with_commas(count) + ".</p>\n"
                           : "");
}

std::string what_went_wrong(const RunFiles& run, const Diagram& diagram) {
  if (run.verdict == SeedVerdict::kPass) return "";
  const checker::Report* finding = run.finding();
  std::string html;
  if (finding != nullptr && run.stalls.empty() && finding->sentence != sentence_of(run)) {
    html += "<p>" + markup(finding->sentence) + "</p>\n";
  }
  if (finding != nullptr && !finding->witness.empty()) {
    html += finding_table(run.history, *finding) + argument_and_orders(run.history, *finding);
  } else if (run.death) {
    html += death_html(*run.death, !run.stacks.empty());
  } else if (run.nodes.empty()) {
    html +=
        "<p>No client operations prove this violation. The diagram shows the run up to "
        "it.</p>\n";
  }
  // Another check of the same key may have the order.
  const auto ordered = std::ranges::find_if(run.reports, [&](const checker::Report& report) {
    return finding != nullptr && report.valid_order &&
           (report.key.empty() || report.key == finding->key);
  });
  if (ordered != run.reports.end()) html += valid_order_figure(run.history, *ordered);
  html += "<h3>Context (not part of the proof)</h3>\n" + faults_before_failure(diagram, run);
  return section("wrong", "What went wrong",
                 html + losses_of_power(run.trace) + other_findings(run));
}

// ---- tables of the run ----

std::string fault_section(const RunFiles& run) {
  if (run.faults.empty()) return folded_section("faults", "Faults", "<p>No fault struck.</p>\n");
  const TimeWindow window = run.violation_window();
  Table table("Faults that struck", {{"id"},
                                     {"kind"},
                                     {"family"},
                                     {"nodes"},
                                     {"from, s", true},
                                     {"to, s", true},
                                     {"detail", true},
                                     {"in the window"}});
  for (const FaultPeriod& fault : run.faults) {
    const bool active = window.overlaps(fault.start_ns, fault.end_ns);
    table.row({markup(fault.id), markup(fault.kind), markup(fault.family), cell(fault.nodes),
               seconds_number(fault.start_ns, 3), seconds_number(fault.end_ns, 3),
               markup(fault.amount), active ? "yes" : "no"});
  }
  return folded_section("faults", "Faults", std::move(table).finish());
}

std::string cut_text(std::string_view what, std::size_t shown, std::size_t all, bool whole_window,
                     std::string_view file) {
  return fmt::format("{} of {} {} are shown, {}. All of them are in {} beside this page.",
                     with_commas(shown), with_commas(all), what,
                     whole_window ? "including all in the window of the violation"
                                  : "but NOT ALL in the window of the violation",
                     file);
}

std::string operation_section(const RunFiles& run, const RowBudget& budget) {
  const auto& ops = run.history.operations;
  if (ops.empty()) return "";
  const checker::Report* finding = run.finding();
  const TimeWindow window = run.violation_window();
  std::set<std::uint64_t> witness;
  if (finding != nullptr) witness.insert(finding->witness.begin(), finding->witness.end());
  std::vector<RowPlace> places;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    const std::int64_t distance = distance_from(window, ops[i].invoked_at, ops[i].returned_at);
    const bool same_key = finding != nullptr && !finding->key.empty() && ops[i].key == finding->key;
    places.push_back({witness.contains(i) || distance == 0 ? 0 : same_key ? 1 : 2, distance});
  }
  const auto cells = [&](std::size_t i) {
    return operation_cells(ops[i], i, witness.contains(i) ? "▶" : "");
  };
  const RowChoice choice =
      choose_rows(places, budget, [&](std::size_t i) { return cells_bytes(cells(i)); });
  std::string html;
  if (choice.rows.size() < ops.size()) {
    html += banner(cut_text("operations", choice.rows.size(), ops.size(), choice.all_of_rank_0,
                            "history.jsonl"));
  }
  Table table("Operations (a triangle marks the witness)", operation_columns(),
              Table::Filter::kBox);
  for (const std::size_t i : choice.rows) table.row(cells(i), witness.contains(i) ? "hit" : "");
  return folded_section("operations", "Operations", html + std::move(table).finish());
}

std::vector<std::string> trace_cells(const Trace& trace, const TraceRecord& record) {
  return {seconds_number(record.time_ns, 6), with_commas(record.event), cell(trace.who(record)),
          cell(trace.name_of(record)), cell(trace.text_of(record))};
}

std::string trace_section(const RunFiles& run, const RowBudget& budget) {
  const auto& records = run.trace.records;
  if (records.empty()) return "";
  const TimeWindow window = run.violation_window();
  std::vector<RowPlace> places;
  for (const TraceRecord& record : records) {
    const std::int64_t distance = distance_from(window, record.time_ns, record.time_ns);
    places.push_back({distance == 0 ? 0 : 1, distance});
  }
  const auto cells = [&](std::size_t i) { return trace_cells(run.trace, records[i]); };
  const RowChoice choice =
      choose_rows(places, budget, [&](std::size_t i) { return cells_bytes(cells(i)); });
  std::string html;
  if (choice.rows.size() < records.size()) {
    html += banner(cut_text("trace records", choice.rows.size(), records.size(),
                            choice.all_of_rank_0, "trace.bin"));
  }
  Table table("What the nodes and their environment did",
              {{"time, s", true}, {"event", true}, {"node"}, {"kind"}, {"what"}},
              Table::Filter::kBox);
  bool linked = false;
  for (const std::size_t i : choice.rows) {
    const bool inside = places[i].rank == 0;
    const bool verdict = run.at_event && records[i].event == *run.at_event;
    table.row(cells(i), verdict ? "hit" : inside ? "in" : "", inside && !linked ? "window" : "");
    linked |= inside;
  }
  if (linked) {
    html +=
        "<p><a href=\"#window\">Go to the window of the violation</a>; its records have a bar on "
        "the left.</p>\n";
  }
  return folded_section("trace", "Trace", html + std::move(table).finish());
}

std::string again(const RunFiles& run) {
  std::string html =
      run.is_real()
          ? "<p>A real run cannot be replayed, but its history can be checked again.</p>\n"
          : "<p>The file run.json determines the run completely. The same build replays it "
            "with the same trace hash.</p>\n";
  html += run_command_box(run.replay) + seed_command_box(run.replay_by_seed);
  // A check that is not built in has neither a proof nor a topic, and needs its own program.
  const checker::Report* finding = run.finding();
  if (!run.check.empty() && finding != nullptr && (finding->is_proof || !finding->topic.empty()))
    html += "<p>This command judges the recorded history again:</p>\n" + run_command_box(run.check);
  html += "<dl class=\"facts\">\n" + fact("trace hash", run.is_real() ? "" : run.trace_hash) +
          fact("build", run.build) + "</dl>\n";
  if (!run.overrides.empty()) {
    Table table("Overridden decisions", {{"decision"}, {"outcome"}});
    for (const auto& [key, value] : run.overrides) table.row({cell(key), cell(value)});
    html += std::move(table).finish();
  }
  if (!run.scenario_json.empty()) {
    html += "<details><summary>Scenario</summary>\n<pre>" + markup_lines(run.scenario_json) +
            "</pre></details>\n";
  }
  return folded_section("again", "Reproduce it", html);
}

RowBudget budget_left(const PageOptions& options, std::size_t used, std::size_t percent) {
  const auto left = [used, percent](std::size_t bytes) {
    return bytes > used ? (bytes - used) / 100 * percent : 0;
  };
  return {left(options.bytes_wanted), left(options.bytes_max)};
}

}  // namespace

std::string run_page(const RunFiles& run, const PageOptions& options) {
  // The title, the policy and the style sheet come on top of the body.
  const std::string empty_page = whole_page("", "", diagram_style(), diagram_script());
  const Diagram diagram = diagram_of(run);
  std::string body = strip(run);
  for (const std::string& note : run.notes) body += banner(note);
  if (run.race) body += race_section(*run.race);
  body += svg_patterns() + crash_section(run) + standstill_section(run) + decisive_operations(run) +
          stack_section(run);
  const std::string title =
      fmt::format("{} {} {} {}", look_of(run.verdict).word, run.property, run.scenario, run.seed);
  if (is_only_a_check(run)) {
    if (run.death)
      body += section("wrong", "What the check printed", preformatted_box(run.death->message));
    return whole_page(
        title, body + trace_section(run, budget_left(options, body.size(), 90)) + again(run));
  }
  const std::string story = run.why ? story_section(*run.why) : "";
  const std::string proof = what_went_wrong(run, diagram);
  std::string details = run.why ? why_section(*run.why) : "";
  // A real run has no story, so this figure has to tell it.
  (run.is_real() ? body : details) += performance_section(run.history, run.faults, run.roles);
  details += fault_section(run) + diagram_tables(diagram);
  const std::string last = again(run);
  std::size_t used = empty_page.size() + body.size() + story.size() + proof.size() +
                     details.size() + last.size() + 4'000;
  const std::string figure =
      diagram_section(diagram, run, budget_left(options, used, 100).bytes_max);
  used += figure.size();
  // After a crash, the reader needs the stack first.
  body += (run.death ? proof + story + figure : story + figure + proof) + details;
  const std::string operations = operation_section(run, budget_left(options, used, 40));
  const RowBudget rest = budget_left(options, used + operations.size(), 100);
  const std::string trace = run.is_real() ? log_section(run, rest) : trace_section(run, rest);
  return whole_page(title, body + trace + operations + last, diagram_style(), diagram_script());
}

checker::Result<std::string> run_page(const std::string& directory, const PageOptions& options) {
  const auto run = load_run_files(directory);
  if (!run) return run.problem();
  return run_page(run.value(), options);
}

}  // namespace plumbline::reports
