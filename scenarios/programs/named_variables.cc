#include "scenarios/programs/named_variables.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "nodes/base/typed_text.h"
#include "real/inputs/variables.h"

namespace plumbline::programs {
namespace {

constexpr std::uintmax_t kSearchedBytesMax = 64 << 20;

// Runtimes name these in each program, and the supervisor needs them as they are.
bool is_kept_from_node(const std::string& name) {
  return real::is_of_session(name) || real::locates_runtime(name) || name.starts_with("LD_") ||
         name.starts_with("PLUMBLINE_") || name == "GOMAXPROCS" || name == "JAVA_TOOL_OPTIONS";
}

// A compiler may put its strings side by side, so there a name need not be a whole word.
void move_named(const std::filesystem::path& file, std::vector<std::string>& from,
                std::vector<std::string>& to) {
  std::error_code error;
  if (from.empty() || file_size(file, error) > kSearchedBytesMax) return;
  std::string text = (std::ostringstream() << std::ifstream(file, std::ios::binary).rdbuf()).str();
  if (Result<std::string> decoded = decode_typed_text(text)) text = std::move(*decoded);
  const bool is_compiled = text.find('\0') != std::string::npos;
  const std::set<std::string> words = real::words_in(is_compiled ? "" : text, "_");
  std::erase_if(from, [&](const std::string& variable) {
    const std::string name = real::name_of_variable(variable);
    const bool is_named = is_compiled ? text.find(name) != std::string::npos : words.contains(name);
    if (is_named) to.push_back(variable);
    return is_named;
  });
}

// Also as a word in a line for the shell.
bool is_in_command(const scenarios::ProgramSpec& program, const std::string& path) {
  std::vector<std::string> lines = program.command;
  if (program.server) lines.insert(lines.end(), {program.server->setup, program.server->check});
  return std::ranges::any_of(lines, [&](const std::string& line) {
    return line == path || real::words_in(line, "_-+./").contains(path);
  });
}

std::vector<std::string> variables_to_pass(const scenarios::ProgramSpec& program) {
  std::vector<std::string> others = real::variables_of_shell();
  std::erase_if(others, [&](const std::string& one) {
    return is_kept_from_node(real::name_of_variable(one)) ||
           (!program.follows_shell && real::is_recordable(one));
  });
  return others;
}

void add_variables(scenarios::ProgramSpec& program, const std::vector<std::string>& named) {
  for (const std::string& one : named) {
    auto& list = real::is_recordable(one) ? program.variables : program.unrecorded_variables;
    list = real::overridden(list, {one});
  }
}

}  // namespace

bool add_named_variables(scenarios::ProgramSpec& program, const real::Inputs& inputs) {
  std::vector<std::string> others = variables_to_pass(program);
  std::vector<std::string> named;
  for (const auto& [name, hash] : inputs) {
    const bool is_own = !name.starts_with('/') || is_in_command(program, name);
    if (is_own && real::is_file(name, hash))
      move_named(std::filesystem::path(program.folder) / name, others, named);
  }
  const scenarios::ProgramSpec before = program;
  add_variables(program, named);
  return program != before;
}

void add_variables_named_in(scenarios::ProgramSpec& program, const std::string& line) {
  const std::set<std::string> words = real::words_in(line, "_");
  std::vector<std::string> named = variables_to_pass(program);
  std::erase_if(named,
                [&](const auto& one) { return !words.contains(real::name_of_variable(one)); });
  add_variables(program, named);
}

}  // namespace plumbline::programs
