#include "scenarios/subjects/common/named_variables.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <utility>

#include "nodes/base/typed_text.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::programs {
namespace {

constexpr std::uintmax_t kSearchedBytesMax = 64 << 20;

// Runtimes name these in each program, and the supervisor needs them as they are.
bool is_kept_from_node(const std::string& name) {
  return inputs::is_of_session(name) || inputs::locates_runtime(name) || name.starts_with("LD_") ||
         name.starts_with("PLUMBLINE_") || name == "GOMAXPROCS" || name == "JAVA_TOOL_OPTIONS";
}

// A compiler may put its strings side by side, so there a name need not be a whole word.
void move_named(const std::filesystem::path& file, std::vector<std::string>& from,
                std::vector<std::string>& to) {
  std::error_code error;
  if (from.empty() || file_size(file, error) > kSearchedBytesMax) return;
  std::string text = inputs::bytes_of_file(file);
  // A program in WebAssembly, for example, begins with a zero and is searched as it is.
  if (Result<std::string> decoded = decode_typed_text(text)) text = std::move(*decoded);
  const bool is_compiled = text.find('\0') != std::string::npos;
  const std::set<std::string> words = inputs::words_in(is_compiled ? "" : text, "_");
  std::erase_if(from, [&](const std::string& variable) {
    const std::string name = inputs::name_of_variable(variable);
    const bool is_named = is_compiled ? text.find(name) != std::string::npos : words.contains(name);
    if (is_named) to.push_back(variable);
    return is_named;
  });
}

// Also as a word in a line for the shell.
bool is_in_command(const scenarios::ProgramSpec& program, const std::string& path) {
  std::vector<std::string> lines = program.command;
  lines.insert(lines.end(), {program.on_hosts().setup, program.on_hosts().check});
  return std::ranges::any_of(lines, [&](const std::string& line) {
    return line == path || inputs::words_in(line, "_-+./").contains(path);
  });
}

// A replay has the recorded variables. Files of 0.6.0 do not name their secrets, so it also takes
// each secret that the file lacks.
void add_variables(scenarios::ProgramSpec& program, std::vector<std::string> named,
                   const inputs::OwnFiles& own) {
  std::erase_if(named,
                [&](const auto& one) { return std::ranges::count(program.variables, one) > 0; });
  std::vector<std::string> recorded = inputs::as_recorded(named, own);
  if (!program.follows_shell) std::erase_if(recorded, std::not_fn(inputs::is_placeholder));
  program.variables = program.follows_shell ? inputs::overridden(program.variables, recorded)
                                            : inputs::overridden(recorded, program.variables);
}

std::vector<std::string> variables_to_pass() {
  std::vector<std::string> others = inputs::variables_of_shell();
  std::erase_if(others,
                [](const auto& one) { return is_kept_from_node(inputs::name_of_variable(one)); });
  return others;
}

inputs::OwnFiles files_of_commands(const scenarios::ProgramSpec& program) {
  std::string lines;
  for (const std::string& word : program.command) lines += word + " ";
  if (program.server) lines += program.server->setup + " " + program.server->check;
  return {.text = lines, .commands = lines, .folder = program.folder};
}

}  // namespace

bool add_named_variables(scenarios::ProgramSpec& program, const inputs::Inputs& inputs) {
  std::vector<std::string> others = variables_to_pass();
  inputs::OwnFiles own = files_of_commands(program);
  std::vector<std::string> named;
  for (const auto& [name, hash] : inputs) {
    const bool is_own = !name.starts_with('/') || is_in_command(program, name);
    if (!is_own || !inputs::is_file(name, hash)) continue;
    own.files.push_back(std::filesystem::path(program.folder) / name);
    move_named(own.files.back(), others, named);
  }
  const scenarios::ProgramSpec before = program;
  // The files may also show that the value of an earlier variable is harmless.
  for (const std::string& one : inputs::with_values_of_shell(program.variables)) {
    if (std::ranges::count(others, one) > 0) named.push_back(one);
  }
  add_variables(program, named, own);
  return program != before;
}

void add_variables_named_in(scenarios::ProgramSpec& program, const std::string& line) {
  const std::set<std::string> words = inputs::words_in(line, "_");
  std::vector<std::string> named = variables_to_pass();
  std::erase_if(named,
                [&](const auto& one) { return !words.contains(inputs::name_of_variable(one)); });
  add_variables(program, named, files_of_commands(program));
}

}  // namespace plumbline::programs
