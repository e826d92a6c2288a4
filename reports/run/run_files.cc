#include "reports/run/run_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "checker/guarantees/final_reads.h"
#include "checker/history/reader.h"
#include "checker/verdict/verdict_json.h"
#include "reports/campaign/campaign_records.h"
#include "reports/campaign/merge.h"
#include "reports/json_fields.h"
#include "reports/run/log_section.h"
#include "reports/run/proof.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::int64_t kMillisecond = 1'000'000;
constexpr std::int64_t kLastSecond = 1'000 * kMillisecond;
constexpr int kNestedRunsMax = 4;

std::string node_list(const Json& fault) {
  const Json& nodes = member(fault, "nodes");
  const bool clients = text_in(fault, "family") == "client";
  std::string list;
  for (const Json& node : nodes) {
    if (!list.empty()) list += ", ";
    if (node.is_number()) list += clients ? "c" : "n";
    list += node.is_string() ? node.get<std::string>() : dumped(node);
  }
  return list;
}

std::optional<std::int64_t> nanoseconds_in(const Json& object, const char* milliseconds) {
  const auto ms = number_in(object, milliseconds);
  if (!ms || *ms < 0 || *ms > 9e12) return std::nullopt;
  return static_cast<std::int64_t>(*ms * static_cast<double>(kMillisecond));
}

FaultPeriod fault_of(const Json& json) {
  FaultPeriod fault{.id = text_in(json, "id"),
                    .kind = text_in(json, "kind"),
                    .family = text_in(json, "family"),
                    .nodes = node_list(json),
                    .amount = text_in(json, "amount")};
  if (fault.family.empty()) fault.family = "other";
  if (fault.amount == "0") fault.amount.clear();
  if (json.contains("amount_text")) fault.amount = text_in(json, "amount_text");
  fault.start_ns = nanoseconds_in(json, "start_ms").value_or(0);
  fault.end_ns = nanoseconds_in(json, "end_ms").value_or(checker::kNever);
  return fault;
}

void take_run(const Json& json, RunFiles& run) {
  const Json& scenario = member(json, "scenario");
  run.scenario = scenario.is_string() ? scenario.get<std::string>() : text_in(scenario, "name");
  if (scenario.is_object()) run.scenario_json = dumped(scenario, 2);
  const auto seed = seed_in(json, "seed");
  run.seed = seed ? seed_text(*seed) : text_in(json, "seed");
  run.build = text_in(json, "build");
  run.is_shrunk = json.contains("whole");
  run.plant = text_in(json, "plant");
  run.trace_hash = text_in(json, "trace_hash");
  run.replay = text_in(json, "replay");
  run.property = text_in(json, "property");
  run.verdict = seed_verdict_named(text_in(json, "verdict")).value_or(run.verdict);
  for (const Json& override : member(json, "overrides")) {
    run.overrides.emplace_back(text_in(override, "key"), text_in(override, "value"));
  }
}

// verdict.json holds the checkers' reports among other things; their own strict reader knows how
// keys and sentences that are no UTF-8 are written.
void take_reports(const Json& reports, const std::string& file, RunFiles& run) {
  const Json whole = {{"plumbline_verdict", 1}, {"verdict", "valid"}, {"model", ""},
                      {"operations", 0},        {"keys", 0},          {"reports", reports}};
  auto result = checker::check_result_from_json(dumped(whole), file);
  if (!result) {
    run.notes.push_back(result.problem().text());
    return;
  }
  run.reports = std::move(result.value().reports);
}

// The history lies beside the file that the replay names.
std::string check_beside(const std::string& replay, const Json& options) {
  constexpr std::string_view kVerb = " replay ";
  constexpr std::string_view kFile = "run.json";
  const std::size_t verb = replay.find(kVerb);
  const std::size_t file = replay.rfind(kFile);
  if (!options.is_array() || verb == std::string::npos || file == std::string::npos || file < verb)
    return "";
  std::string command = replay;
  command.replace(file, kFile.size(), "history.jsonl").replace(verb, kVerb.size(), " check ");
  return command + shell_options(texts_in(options));
}

void take_verdict(const Json& json, const std::string& file, RunFiles& run) {
  run.verdict = seed_verdict_named(text_in(json, "verdict")).value_or(run.verdict);
  if (const std::string property = text_in(json, "property"); !property.empty()) {
    run.property = property;
  }
  run.sentence = text_in(json, "sentence");
  run.identity = text_in(json, "identity");
  run.check = check_beside(run.replay, member(json, "check_options"));
  run.nodes = text_in(json, "nodes");
  for (const Json& stall : member(json, "stalls")) {
    run.stalls.push_back({text_in(stall, "kind"),
                          static_cast<std::uint32_t>(count_in(stall, "node")),
                          text_in(stall, "text")});
  }
  for (const std::string& note : texts_in(member(json, "notes"))) run.notes.push_back(note);
  run.death = death_in(json);
  run.stacks = text_in(json, "stacks");
  run.at_ns = nanoseconds_in(json, "at_ms");
  if (count_in(json, "at_event") != 0) run.at_event = count_in(json, "at_event");
  if (member(json, "reports").is_array()) take_reports(member(json, "reports"), file, run);
  for (const Json& fault : member(json, "faults")) run.faults.push_back(fault_of(fault));
}

void read_verdict(const std::string& file, RunFiles& run) {
  const auto content = file_content(file);
  const Json json = content ? parsed(*content) : Json();
  if (!json.is_object()) {
    run.notes.push_back(file + (content ? ": is not a JSON object" : ": cannot be read"));
    return;
  }
  take_verdict(json, file, run);
}

void read_history(const std::string& file, RunFiles& run) {
  auto history = checker::read_history_file(file);
  if (history) {
    run.history = std::move(history.value());
  } else {
    run.notes.push_back(history.problem().text());
  }
}

void read_trace(const std::string& file, RunFiles& run) {
  auto trace = reports::read_trace(file);
  if (!trace) {
    if (!run.is_real()) run.notes.push_back(trace.problem().text());
    return;
  }
  run.trace = std::move(trace.value());
  run.notes.insert(run.notes.end(), run.trace.notes.begin(), run.trace.notes.end());
}

// Most runs have no such file.
void read_why(const std::string& file, RunFiles& run) {
  const auto content = file_content(file);
  if (!content) return;
  run.why = parse_why(*content);
  if (!run.why) {
    run.notes.push_back(file + ": is damaged; run plumbline why again");
  } else if (!run.trace_hash.empty() && run.why->trace_hash != run.trace_hash) {
    run.notes.push_back(file + " is about a replay with another trace hash");
  }
}

void read_real_setup(const std::string& directory, RunFiles& run) {
  run.roles = read_log_lines(directory + "/nodes/roles.tsv");
  const Json json = parsed(file_content(directory + "/real.json").value_or(""));
  for (const char* const name : {"server", "variables", "level"})
    run.setup.emplace_back(name, text_in(json, name));
}

// A report names operations by index; one that does not fit the history is of no use to anybody.
void drop_strange_witnesses(RunFiles& run) {
  for (checker::Report& report : run.reports) {
    const std::size_t named = report.witness.size();
    report = fitted(std::move(report), run.history);
    const std::size_t strange = named - report.witness.size();
    if (strange == 0) continue;
    run.notes.push_back(fmt::format("{} of the witness {} not in the history",
                                    counted(strange, "operation"), strange == 1 ? "is" : "are"));
  }
}

void end_open_faults(RunFiles& run) {
  const std::int64_t end = run.end_ns();
  for (FaultPeriod& fault : run.faults) {
    if (fault.end_ns == checker::kNever) fault.end_ns = std::max(end, fault.start_ns);
  }
}

// The output directory may have been merged, or unpacked under another name.
std::string replay_after_move(const std::string& replay, const std::string& directory) {
  constexpr std::string_view kRuns = "/runs/";
  const std::size_t runs = directory.rfind(kRuns);
  if (runs == std::string::npos) return replay;
  const std::string run = directory.substr(runs, directory.find('/', runs + kRuns.size()) - runs);
  const bool is_its_own = replay.find(run + "/") != std::string::npos;
  return is_its_own ? replay_in(directory.substr(0, runs), replay) : replay;
}

bool can_open(const std::string& path) { return std::ifstream(path).is_open(); }

// `own` is the text of the run's run.json.
void read_campaign(const std::string& out, const std::string& own, RunFiles& run) {
  const std::vector<CampaignRecord> records =
      parse_campaigns(file_content(out + "campaigns.jsonl").value_or(""));
  for (const CampaignRecord& record : records) {
    if (record.build == run.build) run.commit = record.commit;
  }
  // Other folders have forked and shrunk runs, and further failures of the seed.
  const auto seed = seed_in({{"seed", run.seed}}, "seed");
  if (!seed || file_content(out + "runs/" + run.scenario + "-" + run.seed + "/run.json") != own)
    return;
  run.replay_by_seed =
      replay_by_seed({.scenario = run.scenario, .seed = *seed, .build = run.build}, records);
}

// What `shrink` and `why` make of a run lies in folders of its directory, which lies in OUT/runs.
void find_related(const std::string& directory, const std::string& own, RunFiles& run) {
  const std::string here = directory + "/";
  for (const char* const inner : {"shrunk/report.html", "shrunk-why/report.html"}) {
    if (can_open(here + inner)) run.related.shrunk = inner;
  }
  std::string up;
  for (int depth = 0; depth < kNestedRunsMax && can_open(here + up + "../verdict.json"); ++depth)
    up += "../";
  if (!up.empty()) run.related.original = up + "report.html";
  // The file of a real run does not say that it is shrunk.
  if (!up.empty() && file_content(here + "../shrunk/run.json") == own) run.is_shrunk = true;
  const std::string out = up + "../../";
  if (!can_open(here + out + "results.jsonl")) return;
  run.related.campaign = out + "suite.html";
  read_campaign(here + out, own, run);
}

}  // namespace

const checker::Report* RunFiles::finding() const {
  const checker::Report* const leading = checker::main_finding(reports);
  // The run of a lost write has the property of another report.
  const bool has_decided = std::ranges::any_of(reports, [&](const checker::Report& report) {
    return leading != nullptr && report.verdict == leading->verdict && report.property == property;
  });
  return has_decided ? leading : nullptr;
}

std::int64_t RunFiles::end_ns() const {
  std::int64_t end = at_ns.value_or(0);
  for (const checker::Operation& op : history.operations) {
    end = std::max(end, op.returned_at == checker::kNever ? op.invoked_at : op.returned_at);
  }
  for (const TraceRecord& record : trace.records) end = std::max(end, record.time_ns);
  for (const FaultPeriod& fault : faults) {
    end = std::max(end, fault.end_ns == checker::kNever ? fault.start_ns : fault.end_ns);
  }
  return end;
}

bool RunFiles::has_only_wrong_ending() const {
  const checker::Report* report = finding();
  return report != nullptr && !report->witness.empty() &&
         std::ranges::all_of(report->witness, [this](std::uint64_t i) {
           return i < history.operations.size() && checker::is_final_read(history.operations[i]);
         });
}

TimeWindow RunFiles::violation_window() const {
  const std::int64_t end = end_ns();
  const checker::Report* report = finding();
  if (report != nullptr && !report->witness.empty() && report->from <= report->to) {
    return {report->from, std::max(report->from, std::min(report->to, end))};
  }
  // The file tells whole milliseconds; what happened later within that one belongs to it.
  const std::int64_t seen = at_ns ? *at_ns + kMillisecond - 1 : end;
  return {std::max<std::int64_t>(0, seen - kLastSecond), seen};
}

checker::Result<RunFiles> load_run_files(const std::string& directory) {
  const std::string file = directory + "/run.json";
  const auto content = file_content(file);
  if (!content) {
    return checker::Problem{
        .kind = checker::Problem::Kind::kIo, .file = file, .line = 0, .reason = "cannot be read"};
  }
  const Json json = parsed(*content);
  if (!json.is_object()) return checker::Problem{.file = file, .reason = "is not a JSON object"};
  RunFiles run;
  take_run(json, run);
  run.replay = replay_after_move(run.replay, directory);
  if (run.replay.empty()) run.replay = "plumbline replay " + shell_word(file);
  read_verdict(directory + "/verdict.json", run);
  read_history(directory + "/history.jsonl", run);
  read_trace(directory + "/trace.bin", run);
  read_why(directory + "/why.json", run);
  run.race = read_race(directory);
  run.is_of_command = text_in(member(json, "scenario"), "system") == "command";
  run.crash_json = file_content(directory + "/crash.json").value_or("");
  run.logs = read_log_lines(directory + "/nodes/lines.tsv");
  if (run.is_real()) read_real_setup(directory, run);
  find_related(directory, *content, run);
  drop_strange_witnesses(run);
  end_open_faults(run);
  return run;
}

}  // namespace plumbline::reports
