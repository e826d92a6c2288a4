#include "scenarios/run/run_directory.h"

#include <link.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>

#include "checker/history/writer.h"
#include "checker/verdict/verdict_json.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/disk_files.h"
#include "scenarios/run/fault_text.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/likely_cause.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/run/stuck.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/seeds.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::scenarios {
namespace {

using Json = nlohmann::ordered_json;

// What failures of one cause have in common: the property, without what differs from seed to seed.
std::string signature_of(const RunResult& result) {
  if (result.verdict == RunVerdict::kPass) return {};
  const std::string verdict = std::string(name_of(result.verdict)) + "/";
  if (is_like_assertion(result.property))
    return verdict + result.property + " " + without_detail(result.cause);
  const std::string cause = likely_cause_in(result.sentence);
  if (result.verdict != RunVerdict::kLiveness) return verdict + result.property + cause;
  return verdict +
         (result.stuck.empty() ? without_particulars(result.sentence) : result.stuck + cause);
}

// Tells the futures of one seed apart.
std::string future_id(const RunRequest& request) {
  std::uint64_t hash = 0;
  for (const Future& future : request.futures) {
    hash = combine(combine(hash, static_cast<std::uint64_t>(future.at.ns)), future.seed);
  }
  return hex16(hash).substr(0, 12);
}

// The settings that switch between kinds of behaviour.
Json options_json(const Scenario& scenario) {
  Json options = {{"nodes", scenario.cluster.nodes.low},
                  {"pre_vote", scenario.cluster.pre_vote.low},
                  {"lease_reads", scenario.cluster.lease_reads.low}};
  for (const auto& [name, value] : scenario.options) options[name] = value.low;
  return options;
}

Json head(const RunRequest& request, RunVerdict verdict, const std::string& plant) {
  Json line;
  line["v"] = 1;
  line["type"] = "seed";
  line["build"] = build_id_for(request.scenario);
  if (!plant.empty()) line["plant"] = plant;
  line["scenario"] = request.scenario.name;
  line["scenario_hash"] = scenario_hash_text(request.scenario);
  line["seed"] = seed_text(request.seed);
  if (!request.futures.empty()) line["future"] = future_id(request);
  line["verdict"] = name_of(verdict);
  line["options"] = options_json(request.scenario);
  if (request.system == nullptr || request.system->has_raft_settings)
    line["election_timeout_ms"] = request.scenario.cluster.election_timeout_ms.low;
  return line;
}

Json in_us(const std::vector<Duration>& waits) {
  Json list = Json::array();
  for (const Duration wait : waits) list.push_back(wait.ns / 1'000);
  return list;
}

Json first_writes_json(const std::map<std::string, FirstWrites>& all) {
  Json json = Json::object();
  for (const auto& [kind, waits] : all) {
    json[kind] = {{"after_start_us", in_us(waits.after_start)},
                  {"after_end_us", in_us(waits.after_end)},
                  {"never", waits.never}};
  }
  return json;
}

void add_counts(Json& line, const RunResult& result) {
  Outcomes all;
  Json functions = Json::object();
  for (const auto& [function, outcomes] : result.functions) {
    functions[function] = {
        {"ok", outcomes.ok}, {"fail", outcomes.fail}, {"unknown", outcomes.unknown}};
    all.ok += outcomes.ok;
    all.fail += outcomes.fail;
    all.unknown += outcomes.unknown;
  }
  line["ops"] = all.ok + all.fail + all.unknown;
  line["ok"] = all.ok;
  line["fail"] = all.fail;
  line["unknown"] = all.unknown;
  line["functions"] = std::move(functions);
  Json faults = Json::object();
  for (const auto& [kind, tally] : result.faults) {
    faults[name_of(kind)] = {{"struck", tally.struck}, {"drawn", tally.drawn}};
  }
  line["faults"] = std::move(faults);
  line["faults_impossible"] = Json::array();
  for (const FaultKind kind : result.faults_impossible)
    line["faults_impossible"].push_back(name_of(kind));
  line["first_writes"] = first_writes_json(result.first_writes);
  if (!result.checked.cautions.empty()) line["cautions"] = result.checked.cautions;
  if (!result.messages.empty()) line["messages"] = result.messages;
  if (!result.requests.empty()) line["requests"] = result.requests;
  for (const auto& [name, times] : result.latencies) line["latencies_us"][name] = in_us(times);
  line["probes"] = result.probes;
  for (const FaultPeriod& period : result.fault_periods) {
    if (!period.fault.trigger || !period.struck) continue;
    for (const std::string& probe : period.met)
      line["triggers"][probe].push_back(name_of(period.fault.kind));
  }
  if (!result.unused_overrides.empty()) line["unused_overrides"] = result.unused_overrides;
}

std::set<std::string> checks_of(const RunResult& result) {
  std::set<std::string> checks = result.checks;
  for (const checker::Report& report : result.checked.reports) {
    if (report.verdict == checker::Verdict::kValid) checks.insert(report.property);
  }
  return checks;
}

void add_verdict(Json& json, const Scenario& scenario, const RunResult& result) {
  json["verdict"] = name_of(result.verdict);
  json["property"] = result.property;
  json["sentence"] = result.sentence;
  json["signature"] = signature_of(result);
  if (const std::string kind = kind_of_failure(result); !kind.empty())
    json["identity"] = identity_of(scenario, kind);
  if (const std::string kind = former_kind_of_failure(result); !kind.empty())
    json["former_identity"] = identity_of(scenario, kind);
}

void add_assertions(Json& json, const ResultLine& line) {
  for (const AssertionResult& one : line.result.assertions) {
    if (one.kind.empty()) continue;
    const char* const unless_failed = one.has_held      ? "held"
                                      : one.was_reached ? "false"
                                                        : "unreached";
    json["assertions"].push_back({{"id", one.id},
                                  {"kind", one.kind},
                                  {"must_hit", one.must_hit},
                                  {"location", one.location},
                                  {"outcome", one.failure ? "failed" : unless_failed}});
  }
  for (const FurtherFailure& one : line.further) {
    RunResult alone{.property = line.result.property,
                    .former_property = line.result.former_property};
    judge_by_assertion(one.failure, alone);
    Json further = {{"run", one.run}, {"replay", one.replay}};
    add_verdict(further, line.request.scenario, alone);
    json["further_failures"].push_back(std::move(further));
  }
}

// Readers take the number 1 for n1, which a program's first node is not.
Json targets_json(const Fault& fault, const Scenario& scenario) {
  if (!scenario.subject().is_foreign || family_of(fault.kind) == FaultFamily::kClient)
    return fault.nodes;
  Json names = Json::array();
  for (const std::uint32_t node : fault.nodes) names.push_back(scenario.node_name(node));
  return names;
}

Json fault_json(const FaultPeriod& period, const Scenario& scenario, TrueTime run_ended) {
  const TrueTime end = std::min(period.ended, run_ended);
  // The places of preemptions are long, and tell more than their budget.
  std::string text = period.fault.kind == FaultKind::kPreempt ? "" : describe_amount(period.fault);
  if (!text.empty() && !period.met.empty()) text += "; ";
  text += describe_meeting(period.fault, period.met);
  return {{"id", period.fault.id},
          {"kind", name_of(period.fault.kind)},
          {"family", name_of(family_of(period.fault.kind))},
          {"nodes", targets_json(period.fault, scenario)},
          {"start_ms", period.started.ns / 1'000'000},
          {"end_ms", end.ns / 1'000'000},
          {"amount", period.fault.amount},
          {"amount_text", text},
          {"struck", period.struck}};
}

Status write_text(const std::filesystem::path& path, const std::string& text) {
  if (inputs::write_file(path, text)) return {};
  return Error{Errc::kIo, "cannot write " + path.string()};
}

Status write_further_files(const std::filesystem::path& directory, const SimCluster& cluster) {
  for (const auto& [name, text] : cluster.further_files()) {
    std::error_code ignored;
    std::filesystem::create_directories((directory / name).parent_path(), ignored);
    if (Status written = write_text(directory / name, text); !written) return written;
  }
  return {};
}

std::string verdict_json(const RunResult& result, const RunFile& run) {
  Json verdict;
  verdict["format"] = 1;
  verdict["verdict"] = name_of(result.verdict);
  verdict["property"] = result.property;
  if (!run.identity.empty()) verdict["identity"] = run.identity;
  verdict["sentence"] = result.sentence;
  verdict["at_ms"] = result.at.ns / 1'000'000;
  verdict["at_event"] = result.at_event;
  verdict["reports"] = parse_json_or_throw<Json>(checker::to_json(result.checked))["reports"];
  verdict["check_options"] = result.checked.options;
  for (const Stall& stall : result.stalls) {
    verdict["stalls"].push_back(
        {{"kind", stall.kind}, {"node", stall.node.value}, {"text", stall.text}});
  }
  if (!result.cautions.empty()) verdict["notes"] = result.cautions;
  for (const Violation& other : further_failures(result))
    verdict["notes"].push_back("the run has another failure: " + other.sentence);
  if (!result.nodes.empty()) verdict["nodes"] = result.nodes;
  if (!result.last_output.empty())
    verdict["death"] = {{"node", result.failed_node}, {"message", result.last_output}};
  if (!result.stacks.empty()) verdict["stacks"] = result.stacks;
  verdict["faults"] = Json::array();
  for (const FaultPeriod& period : result.fault_periods) {
    verdict["faults"].push_back(fault_json(period, run.scenario, result.ended));
  }
  return dump_json(verdict, 1) + "\n";
}

// The linker's fingerprint of this very program, from its note: changes with every change of the
// code.
std::string linked_program_id() {
  std::string id;
  ::dl_iterate_phdr(
      [](dl_phdr_info* program, std::size_t, void* out) {
        for (int i = 0; i < program->dlpi_phnum; ++i) {
          const ElfW(Phdr) & header = program->dlpi_phdr[i];
          if (header.p_type != PT_NOTE) continue;
          const char* at = reinterpret_cast<const char*>(program->dlpi_addr + header.p_vaddr);
          const char* const end = at + header.p_memsz;
          while (at + sizeof(ElfW(Nhdr)) <= end) {
            ElfW(Nhdr) note;
            std::memcpy(&note, at, sizeof(note));
            const char* const name = at + sizeof(note);
            const char* const content = name + (note.n_namesz + 3) / 4 * 4;
            if (note.n_type == NT_GNU_BUILD_ID &&
                std::string_view(name, note.n_namesz).starts_with("GNU")) {
              std::uint64_t first = 0;
              std::memcpy(&first, content, sizeof(first));
              *static_cast<std::string*>(out) = hex16(first).substr(0, 12);
            }
            at = content + (note.n_descsz + 3) / 4 * 4;
          }
        }
        return 1;  // the first object is the program itself
      },
      &id);
  return id;
}

}  // namespace

std::string build_id() {
  std::string id = PLUMBLINE_VERSION;
#ifdef __clang__
  id += " clang-" __clang_version__;
#else
  id += " g++-" __VERSION__;
#endif
#ifdef PLUMBLINE_PLANTS
  id += " plants";
#endif
#ifdef PLUMBLINE_QUICK
  id += " quick";
#endif
#ifdef PLUMBLINE_SANITIZED
  id += " sanitized";
#endif
  static const std::string program = linked_program_id();
  return program.empty() ? id : id + " " + program;
}

std::string build_id_for(const Scenario& scenario) {
  return scenario.program ? build_id() + " node " + scenario.program->fingerprint : build_id();
}

std::string run_name(const RunRequest& request) {
  const std::string name = request.scenario.name + "-" + seed_text(request.seed);
  return request.futures.empty() ? name : name + "-" + future_id(request);
}

RunFile run_file(const RunRequest& request, const std::string& plant) {
  RunFile file;
  file.scenario = request.scenario;
  file.seed = request.seed;
  file.overrides = request.overrides;
  file.futures = request.futures;
  file.plant = plant;
  file.build = build_id_for(request.scenario);
  file.has_raft_settings = request.system == nullptr || request.system->has_raft_settings;
  return file;
}

std::string to_json(const ResultLine& line) {
  const RunResult& result = line.result;
  Json json = head(line.request, result.verdict, line.plant);
  add_verdict(json, line.request.scenario, result);
  if (!result.brief_stacks.empty()) json["stacks"] = result.brief_stacks;
  json["trace_hash"] = result.is_interrupted ? "" : hex16(result.trace_hash);
  json["events"] = result.events;
  add_counts(json, result);
  if (result.verdict == RunVerdict::kPass) json["checks"] = checks_of(result);
  add_assertions(json, line);
  if (!result.cautions.empty()) json["notes"] = result.cautions;
  for (const Gap& gap : result.gaps) {
    json["gaps"].push_back(
        {{"kind", reports::name_of(gap.kind)}, {"subject", gap.subject}, {"text", gap.text}});
  }
  if (!result.excuses.empty()) json["excuses"] = result.excuses;
  if (!result.skipped.empty()) json["skipped"] = result.skipped;
  json["durable_images_checked"] = result.durable_images_checked;
  json["virtual_ms"] = result.ended.ns / 1'000'000;
  if (result.has_all_inputs && !has_secret(result.inputs))
    json["inputs"] = inputs_beyond_start(*line.request.scenario.program, result.inputs);
  if (!line.run.empty()) json["run"] = line.run;
  json["replay"] = line.replay;
  return dump_json_lossy(json);
}

std::string line_head(const RunRequest& request, const std::string& plant) {
  return dump_json_lossy(head(request, RunVerdict::kPass, plant));
}

std::string place_of_crash(const std::string& sentence) {
  return sentence.substr(0, std::min(sentence.find(": ", 20), sentence.rfind(" [")));
}

std::string crash_line(const RunRequest& request, RunVerdict verdict, const std::string& sentence,
                       const std::string& plant, const std::string& run,
                       const std::string& replay) {
  Json json = head(request, verdict, plant);
  json["property"] = name_of(verdict);
  json["sentence"] = sentence;
  json["signature"] = std::string(name_of(verdict)) + "/" + place_of_crash(sentence);
  if (!run.empty()) json["run"] = run;
  json["replay"] = replay;
  return dump_json_lossy(json);
}

Status write_run_directory(const std::string& directory, const RunFile& file,
                           const RunResult& result, const sim::TraceRecorder* trace) {
  const std::filesystem::path path(directory);
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return Error{Errc::kIo, "cannot create " + directory + ": " + error.message()};
  RunFile complete = file;
  complete.trace_hash = result.is_interrupted ? "" : hex16(result.trace_hash);
  complete.verdict = name_of(result.verdict);
  complete.property = result.property;
  complete.identity = identity_of(file.scenario, kind_of_failure(result));
  complete.logs = log_hashes(result.logs);
  if (!result.inputs.empty()) {
    if (Status written = write_text(path / kInputsFile, inputs_text(result.inputs)); !written)
      return written;
  }
  if (const Status saved = save_run(complete, (path / "run.json").string()); !saved) return saved;
  const Status judged = write_text(path / "verdict.json", verdict_json(result, complete));
  if (!judged) return judged;
  checker::History history = result.history;
  history.meta.scenario = file.scenario.name;
  history.meta.seed = seed_text(file.seed);
  if (const auto saved = checker::write_history((path / "history.jsonl").string(), history);
      !saved) {
    return Error{Errc::kIo, saved.problem().text()};
  }
  return trace == nullptr ? Status() : trace->write((path / "trace.bin").string());
}

Status write_run_directory(const std::string& directory, const RunFile& file,
                           const RunResult& result, const SimCluster& cluster) {
  const Status written =
      write_run_directory(directory, file, result, &cluster.simulation().trace());
  return written ? write_further_files(directory, cluster) : written;
}

Status write_node_files(const std::string& directory, const SimCluster& cluster) {
  for (const NodeId node : cluster.nodes()) {
    const auto top = std::filesystem::path(directory) / "nodes" / cluster.simulation().name(node);
    if (Status written = write_disk(cluster.simulation().disk(node), top); !written) return written;
  }
  return write_further_files(directory, cluster);
}

}  // namespace plumbline::scenarios
