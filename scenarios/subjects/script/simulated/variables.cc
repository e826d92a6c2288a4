#include "scenarios/subjects/script/simulated/variables.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "scenarios/processes/node_process.h"
#include "scenarios/run/checkout.h"
#include "scenarios/subjects/common/settle.h"
#include "scenarios/subjects/compose/config.h"
#include "scenarios/subjects/compose/project.h"
#include "scenarios/subjects/script/server_file.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/machine/environment.h"

namespace plumbline::servers {
namespace {

namespace fs = std::filesystem;

constexpr const char* kOwnPrograms = "PLUMBLINE_BIN";

using inputs::words_in;

// Empty for a compiled program, whose libraries name many variables.
std::string source_in(const fs::path& path) {
  const std::string text = inputs::text_of_small_file(path);
  return text.starts_with("\177ELF") ? "" : text;
}

std::string text_with_named_files(const fs::path& script) {
  constexpr std::string_view kHere = "HERE/";
  std::string all;
  std::vector<fs::path> files = compose::with_override_file(script);
  for (std::size_t i = 0; i < files.size(); ++i) {
    std::string text = source_in(files[i]);
    all += text + "\n";
    std::erase_if(text, [](char c) { return c == '}' || c == '"'; });
    for (const std::string& word : words_in(text, "_-./")) {
      if (!word.starts_with(kHere)) continue;
      const fs::path named = script.parent_path() / word.substr(kHere.size());
      if (std::ranges::count(files, named) == 0) files.push_back(named);
    }
  }
  return all;
}

// Plumbline sets the names of this list.
bool is_not_inherited(const std::string& name) {
  static const std::set<std::string> kNames = words_in(
      "NODE HOST HOSTS HERE DATA PORT OTHER_MEMBERS JOINS WORKLOAD KEYS CLIENT_ID SEED "
      "NODE_RESTARTS",
      "_");
  return kNames.contains(name) || inputs::is_of_session(name);
}

}  // namespace

std::vector<std::string> record_variables(const scenarios::Subject& subject,
                                          scenarios::ProgramSpec& program) {
  scenarios::ServerSpec& server = *program.server;
  const std::string command = scenarios::in_folder(program, program.folder).command.front();
  const fs::path path = fs::path(program.folder) / command;
  std::string text = subject.is_shell_line ? command : text_with_named_files(path);
  // Compose has resolved such a file, so it names no variable, but may have their secrets.
  if (subject.has_images && compose::is_project(text)) text.clear();
  std::set<std::string> names = words_in(text, "_");
  for (const std::string& name : harness::Declarations::variables()) names.insert(name);
  std::vector<std::string> of_shell;
  for (const std::string& name : names) {
    const char* const value = std::getenv(name.c_str());
    // A replay has the recorded variables of runtimes, even those that the script names.
    if (value != nullptr && !is_not_inherited(name) && !inputs::locates_runtime(name) &&
        std::ranges::count(server.variables, name + "=" + value) == 0)
      of_shell.push_back(name + "=" + value);
  }
  const inputs::OwnFiles own{
      .text = text,
      .commands = subject.is_shell_line ? command : source_in(path),
      .folder = subject.is_shell_line ? fs::path(program.folder) : path.parent_path()};
  server.variables = inputs::overridden(server.variables, inputs::as_recorded(of_shell, own));
  std::vector<std::string> all = inputs::with_values_of_shell(server.variables);
  if (names.contains(kOwnPrograms) &&
      std::ranges::count(all, kOwnPrograms, inputs::name_of_variable) == 0)
    all.push_back(kOwnPrograms + ("=" + fs::path(harness::this_program()).parent_path().string()));
  return all;
}

// Scripts are written for root, whose PATH has the folders of servers.
std::vector<std::string> variables_of_runtimes(const scenarios::ProgramSpec& program) {
  std::vector<std::string> variables = program.variables.empty()
                                           ? supervisor::program_environment()
                                           : programs::environment_of(program);
  for (std::string& one : variables) {
    if (one.starts_with("PATH=")) one += ":/usr/sbin:/sbin";
  }
  return variables;
}

}  // namespace plumbline::servers
