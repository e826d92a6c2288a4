#include "scenarios/subjects/compose/config.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"
#include "nodes/base/lower_case.h"
#include "real/asio/typed_file.h"
#include "scenarios/processes/launch/child_process.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/compose/project.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::compose {
namespace {

constexpr std::array kDefaultNames = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                      "docker-compose.yaml"};
// Compose takes the first that exists, whichever default name the other file has.
constexpr std::array kOverrideNames = {"compose.override.yml", "compose.override.yaml",
                                       "docker-compose.override.yml",
                                       "docker-compose.override.yaml"};
constexpr int kHasNoCompose = 99;
// Version 1 of docker-compose cannot print JSON.
constexpr const char* kResolve = R"(
for compose in "docker compose" docker-compose "podman compose"; do
  $compose config --help 2>&1 | grep -q -e --format || continue
  exec $compose "$@" config --format json >"$0" </dev/null
done
exit 99)";

Result<std::string> text_of_file(const std::string& path) {
  const Result<std::vector<std::string>> lines = real::read_typed_file(path);
  if (!lines) return lines.error();
  std::string text;
  for (const std::string& line : *lines) text += line + "\n";
  return text;
}

bool ends_like_yaml(const std::string& path) {
  const std::string ending = lower_case(std::filesystem::path(path).extension().string());
  return ending == ".yaml" || ending == ".yml";
}

Result<std::string> resolve(const std::filesystem::path& path,
                            const std::filesystem::path& shown_path,
                            const std::vector<std::string>& variables) {
  const scenarios::TemporaryFolder folder;
  const Result<std::string>& scratch = folder.path();
  if (!scratch) return scratch.error();
  std::vector<std::string> words = {"-c", kResolve, *scratch + "/json"};
  // The names of images and hosts begin with that of the project. Later files override this one.
  if (const std::string name = shown_path.parent_path().filename();
      name != path.parent_path().filename()) {
    inputs::write_file(*scratch + "/name.json", dump_json_lossy(nlohmann::json{{"name", name}}));
    words.insert(words.end(),
                 {"--project-directory", path.parent_path(), "--file", *scratch + "/name.json"});
  }
  std::string named;
  for (const std::filesystem::path& file : with_override_file(path)) {
    words.insert(words.end(), {"--file", file.string()});
    named += " --file " + harness::quote_for_shell(file.filename());
  }
  const auto child =
      harness::ChildProcess::start({"/bin/sh", words, *scratch + "/errors", variables});
  const Result<harness::ProcessEnd> end =
      child ? (*child)->wait() : Result<harness::ProcessEnd>(child.error());
  if (!end) return end.error();
  if (end->code == 0) return text_of_file(*scratch + "/json");
  if (end->code == kHasNoCompose) {
    return Error{Errc::kInvalid,
                 path.string() +
                     " needs Docker Compose 2 or later, which is not installed; install it, or "
                     "pass the output of this command from another machine: docker compose" +
                     named + " config --no-path-resolution --format json >compose.json"};
  }
  const Result<std::vector<std::string>> errors = real::read_typed_file(*scratch + "/errors");
  std::string text = path.string() + ": `docker compose config` ends with " + end->text();
  for (const std::string& line : errors ? *errors : std::vector<std::string>())
    text += line.empty() ? "" : "\n  " + for_terminal(line);
  return Error{Errc::kInvalid, text};
}

}  // namespace

bool is_compose_file(const std::string& path) {
  if (ends_like_yaml(path)) return true;
  const Result<std::string> text = text_of_file(path);
  return text && is_project(*text);
}

std::vector<std::filesystem::path> with_override_file(const std::filesystem::path& path) {
  if (std::ranges::count(kDefaultNames, path.filename().string()) == 0) return {path};
  for (const char* const name : kOverrideNames) {
    const std::filesystem::path other = path.parent_path() / name;
    if (std::error_code error; std::filesystem::exists(other, error)) return {path, other};
  }
  return {path};
}

Result<std::string> read_config(const std::string& path, const std::string& shown_path,
                                const std::vector<std::string>& variables) {
  Result<std::string> text = text_of_file(path);
  return !text || !ends_like_yaml(path) ? std::move(text) : resolve(path, shown_path, variables);
}

}  // namespace plumbline::compose
