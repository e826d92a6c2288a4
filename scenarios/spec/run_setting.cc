// with_setting(): changes a run as an edit of its file would, so the same checks apply.

#include <algorithm>
#include <map>

#include "nodes/base/json/json.h"
#include "nodes/base/nearest.h"
#include "nodes/base/utf8.h"
#include "scenarios/spec/json_text.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {
namespace {

// By a name such as "workloads.0.keys". A list of numbers or words is one value.
using Fields = std::map<std::string, Json*>;

Fields fields_in(Json& scenario) {
  Fields found;
  std::vector<std::pair<std::string, Json*>> open = {{"", &scenario}};
  while (!open.empty()) {
    const auto [name, json] = std::move(open.back());
    open.pop_back();
    if (!json->is_object() && !(json->is_array() && !json->empty() && json->front().is_object())) {
      found[name] = json;
      continue;
    }
    for (const auto& [key, inner] : json->items())
      open.emplace_back(name + (name.empty() ? "" : ".") + key, &inner);
  }
  return found;
}

// The end of a name is enough. It stands for that field of all workloads, or of all faults.
Result<std::vector<Json*>> find_fields(Json& scenario, const std::string& name) {
  const Fields fields = fields_in(scenario);
  if (const auto exact = fields.find(name); exact != fields.end())
    return std::vector{exact->second};
  std::vector<Json*> found;
  std::map<std::string, std::string> examples;  // by the first part of their names
  std::vector<std::string> known;
  for (const auto& [path, json] : fields) {
    known.push_back(name.find('.') == std::string::npos ? path.substr(path.rfind('.') + 1) : path);
    if (!path.ends_with("." + name)) continue;
    found.push_back(json);
    examples.emplace(path.substr(0, path.find('.')), path);
  }
  if (examples.size() == 1) return found;
  if (examples.size() > 1) {
    return Error{Errc::kInvalid, "several fields have this name; write " +
                                     examples.begin()->second + " or " + examples.rbegin()->second};
  }
  // A file leaves out the switches that are off.
  for (const char* off : {"reload", "strict", "restore"}) {
    if (name == off) return std::vector{&scenario[name]};
  }
  const std::string nearest = nearest_name(name, known);
  return Error{Errc::kInvalid,
               "the run has no such field or option; " +
                   (nearest.empty() ? "see its file" : "did you mean " + nearest + "?")};
}

Status set_field(Json& run, std::string name, const std::string& text) {
  if (name == "seed" || name == "plant") {
    run[name] = text;
    return {};
  }
  std::ranges::replace(name, '/', '.');
  const auto fields = find_fields(run["scenario"], name);
  if (!fields) return fields.error();
  const Json value = parse_json_text<Json>(text);
  for (Json* field : *fields) *field = value.is_discarded() ? Json(text) : value;
  return {};
}

std::string find_open_range(Scenario scenario) {
  std::string open;
  for_each_range(scenario, [&](const std::string& path, Range& range, Drawn drawn) {
    if (drawn == Drawn::kFixed && range.low != range.high) open = path;
  });
  return open;
}

// A replay would look for the saved call or disk, and so undo a number that the user has set.
void forget_replaced_calls(const CrashSpec& before, CrashSpec& now) {
  if (now.failing_call != before.failing_call) now.failing.reset();
  for (std::size_t i = 0; i < std::min(before.points.size(), now.points.size()); ++i) {
    CrashPoint& point = now.points[i];
    if (point.calls != before.points[i].calls) point.after.reset();
    if (point.calls != before.points[i].calls || point.disk != before.points[i].disk)
      point.disks.reset();
  }
}

}  // namespace

Result<RunFile> with_setting(const RunFile& run, std::string_view setting) {
  if (!is_utf8(setting)) return Error{Errc::kInvalid, "the text of --set is not UTF-8"};
  const std::string origin = "--set " + std::string(setting);
  const auto refuse = [&](const std::string& why) {
    return Error{Errc::kInvalid, origin + ": " + why};
  };
  const std::size_t equals = setting.find('=');
  if (equals == 0 || equals == std::string_view::npos) return refuse("write NAME=VALUE");
  RunFile complete = run;
  complete.has_raft_settings = true;
  Json json = parse_json_text<Json>(to_json(complete));
  const Status set = set_field(json, std::string(setting.substr(0, equals)),
                               std::string(setting.substr(equals + 1)));
  if (!set) return refuse(set.error().detail);
  Result<RunFile> changed = parse_run(dump_json_lossy(json), origin);
  if (!changed) return changed;
  if (find_open_range(changed->scenario) != find_open_range(run.scenario))
    return refuse("a run needs one number here, not a range");
  if (run.scenario.has_crash_points() && changed->scenario.has_crash_points())
    forget_replaced_calls(*run.scenario.program->server->crash,
                          *changed->scenario.program->server->crash);
  changed->has_raft_settings = run.has_raft_settings;
  changed->is_edited = true;
  changed->trace_hash.clear();
  changed->whole.reset();
  changed->neighbours.reset();
  return changed;
}

}  // namespace plumbline::scenarios
