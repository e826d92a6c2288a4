#include "scenarios/spec/run_file.h"

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/visitors.h"

namespace plumbline {

// Found by argument-dependent lookup, hence in the namespace of Override.
template <class V>
void fields(V& v, Override& s) {
  v("key", s.key,
    scenarios::About{.doc = "Key of the decision that is replaced.", .required = true});
  v("value", s.value, scenarios::About{.doc = "New value of the decision.", .required = true});
}

namespace scenarios {

template <class V>
void fields(V& v, Future& s) {
  v("at_us", s.at,
    {.doc = "Time since the start of the run.", .high = kDayUsMax, .required = true});
  v("seed", Hex{s.seed}, {.doc = "Seed of the decisions after that time.", .required = true});
}

template <class V, class Run>
void input_fields(V& v, Run& run) {
  v("scenario", run.scenario,
    {.doc = "Scenario with the values drawn for the seed.", .required = true});
  v("seed", Hex{run.seed}, {.doc = "Seed of the run.", .required = true});
  v("overrides", run.overrides, {.doc = "Decisions that are replaced."});
  v("futures", run.futures, {.doc = "Times from which the run continues under another seed."});
}

template <class V>
void fields(V& v, WholeRun& s) {
  input_fields(v, s);
}

template <class V>
void fields(V& v, NeighbourCounts& s) {
  v("runs", s.runs, {.doc = "Number of reseeded runs.", .high = 10'000, .required = true});
  v("failed", s.failed, {.doc = "Numbers of those that failed.", .low = 1, .high = 10'000});
}

template <class V>
void fields(V& v, LogHash& s) {
  v("log", s.log, {.doc = "Name of a node or of a log.", .required = true});
  v("hash", s.hash, {.doc = "Hash of all that was printed to it.", .required = true});
}

namespace {

constexpr std::int64_t kFormat = 1;

struct Document {
  std::int64_t format = kFormat;
  RunFile run;
  std::string input_hash = {};
};

template <class V>
void fields(V& v, Document& s) {
  RunFile& run = s.run;
  v("format", s.format,
    {.doc = "Version of the format.", .low = kFormat, .high = kFormat, .required = true});
  input_fields(v, run);
  v("plant", run.plant, {.doc = "Injected bug that was on."});
  v("build", run.build, {.doc = "Build that made the run."});
  v("trace_hash", run.trace_hash, {.doc = "Hash of all trace records."});
  v("logs", run.logs, {.doc = "What the programs have printed."});
  v("verdict", run.verdict, {.doc = "Verdict of the run."});
  v("property", run.property, {.doc = "Invariant or guarantee that was violated."});
  v("identity", run.identity, {.doc = "What equal failures have in common."});
  v("replay", run.replay, {.doc = "Command that replays it."});
  v("reversed_by", run.reversed_by, {.doc = "Injected bug that undoes the fix."});
  v("neighbours", run.neighbours, {.doc = "How its faults ended under other seeds."});
  v("whole", run.whole, {.doc = "Run from which this one was shrunk."});
  v("input_hash", s.input_hash, {.doc = "Shows whether the file was edited."});
}

// Over the members as the file has them, so another layout or another build gives the same hash.
std::string hash_of_input(const Json& json) {
  nlohmann::json input;
  for (const char* name : {"scenario", "seed", "overrides", "futures", "plant"}) {
    if (json.contains(name)) input[name] = json[name];
  }
  return hex16(hash_bytes(dump_json_lossy(input)));
}

void leave_out_raft_settings(Json& scenario) {
  Json& cluster = scenario["cluster"];
  const Json defaults = Writer::write_object(ClusterSpec{});
  for (const auto& [name, value] : defaults.items()) {
    if (name != "nodes" && cluster[name] == value) cluster.erase(name);
  }
  for (const char* name : {"recovery_timeouts", "steady_timeouts"}) {
    if (scenario[name] == 0) scenario.erase(name);
  }
}

template <class Run>
std::string problem_of_futures(const Run& run) {
  const auto us = [](Duration time) { return std::to_string(time.ns / 1'000); };
  const Duration end = milliseconds(run.scenario.duration_ms);
  for (std::size_t i = 0; i < run.futures.size(); ++i) {
    const Duration at = run.futures[i].at;
    const std::string given = "/futures/" + std::to_string(i) + "/at_us: " + us(at);
    if (at > end) return given + " is after the end of the run; at most " + us(end) + " is allowed";
    if (i == 0 || at > run.futures[i - 1].at) continue;
    return given + " must be greater than the time before it, " + us(run.futures[i - 1].at);
  }
  return {};
}

template <class Run>
std::string problem_of_input(const Run& run) {
  if (const std::string problem = problem_of(run.scenario); !problem.empty())
    return "/scenario" + problem;
  for (std::size_t i = 0; i < run.overrides.size(); ++i) {
    const auto key = Key::parse_hash(run.overrides[i].key);
    if (!key) return "/overrides/" + std::to_string(i) + "/key: " + key.error().detail;
  }
  return problem_of_futures(run);
}

}  // namespace

Result<RunFile> load_run(const std::string& path) {
  const auto text = read_text(path);
  if (!text) return text.error();
  return parse_run(*text, path);
}

Result<RunFile> parse_run(std::string_view text, std::string_view origin) {
  const auto refuse = [&](const std::string& why) {
    return Error{Errc::kInvalid, std::string(origin) + ": " + why};
  };
  const auto json = parse_json(text, origin);
  if (!json) return json.error();
  Document document;
  std::string problem;
  Reader::read_object(*json, "", document, problem);
  if (!problem.empty()) return refuse(problem);
  RunFile& run = document.run;
  problem = problem_of_input(run);
  if (!problem.empty()) return refuse(problem);
  if (run.whole) problem = problem_of_input(*run.whole);
  if (!problem.empty()) return refuse("/whole" + problem);
  if (run.neighbours && run.neighbours->failed.size() > run.neighbours->runs)
    return refuse("/neighbours/failed: has more numbers than there were runs");
  run.has_raft_settings =
      json->contains(Json::json_pointer("/scenario/cluster/election_timeout_ms"));
  run.is_edited = !document.input_hash.empty() && document.input_hash != hash_of_input(*json);
  if (run.is_edited) run.trace_hash.clear();
  return std::move(run);
}

std::string to_json(const RunFile& run) {
  Json json = Writer::write_object(Document{kFormat, run});
  if (!run.has_raft_settings) {
    leave_out_raft_settings(json["scenario"]);
    if (run.whole) leave_out_raft_settings(json["whole"]["scenario"]);
  }
  if (!run.trace_hash.empty()) json["input_hash"] = hash_of_input(json);
  return pretty(json);
}

Status save_run(const RunFile& run, const std::string& path) {
  return write_text(path, to_json(run));
}

}  // namespace scenarios
}  // namespace plumbline
