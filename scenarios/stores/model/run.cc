#include "scenarios/stores/model/run.h"

#include <fstream>

#include "checker/history/whole_file.h"
#include "nodes/base/json/json.h"

namespace plumbline::model {
namespace {

using Json = nlohmann::ordered_json;

constexpr int kVersion = 1;

Error malformed(const std::string& path, const std::string& what) {
  return Error{Errc::kInvalid, path + ": " + what};
}

Result<std::string> text_at(const Json& json, const char* key, const std::string& path) {
  const auto found = json.find(key);
  if (found == json.end() || !found->is_string()) {
    return malformed(path, std::string("\"") + key + "\" must be a string");
  }
  return found->get<std::string>();
}

}  // namespace

Status save_run(const ModelRun& run, const std::string& path) {
  const Json json = {{"version", kVersion}, {"core", run.core},         {"scope", run.scope},
                     {"plant", run.plant},  {"property", run.property}, {"sentence", run.sentence},
                     {"steps", run.steps}};
  std::ofstream file(path);
  file << dump_json(json, 1) << "\n";
  file.flush();
  if (!file) return Error{Errc::kIo, path + ": cannot be written"};
  return {};
}

Result<ModelRun> load_run(const std::string& path) {
  const auto text = checker::read_whole_file(path);
  if (!text) return Error{Errc::kNotFound, text.problem().text()};
  const Json json = parse_json_text<Json>(text.value());
  if (!json.is_object()) return malformed(path, "not a saved run of the model checker");
  if (json.value("version", 0) != kVersion)
    return malformed(path,
                     "unknown version; this program reads version " + std::to_string(kVersion));
  ModelRun run;
  const std::pair<const char*, std::string*> texts[] = {{"core", &run.core},
                                                        {"scope", &run.scope},
                                                        {"plant", &run.plant},
                                                        {"property", &run.property},
                                                        {"sentence", &run.sentence}};
  for (const auto& [key, into] : texts) {
    Result<std::string> text = text_at(json, key, path);
    if (!text) return text.error();
    *into = *text;
  }
  const auto steps = json.find("steps");
  if (steps == json.end() || !steps->is_array())
    return malformed(path, "\"steps\" must be an array");
  for (const Json& step : *steps) {
    if (!step.is_string()) return malformed(path, "each element of \"steps\" must be a string");
    run.steps.push_back(step.get<std::string>());
  }
  return run;
}

}  // namespace plumbline::model
