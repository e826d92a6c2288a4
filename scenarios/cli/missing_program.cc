#include "scenarios/cli/missing_program.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <string_view>
#include <system_error>

#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"
#include "sim/linux/inputs/inputs.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

std::set<fs::path> folders_on_path(const scenarios::ProgramSpec& program) {
  std::set<fs::path> folders;
  for (const std::string& variable : program.variables) {
    if (!variable.starts_with("PATH=")) continue;
    // Simulated hosts add the folders of servers.
    std::istringstream all(variable.substr(variable.find('=') + 1) + ":/usr/sbin:/sbin");
    for (std::string one; std::getline(all, one, ':');)
      folders.insert((fs::path(program.folder) / one / "").lexically_normal());
  }
  return folders;
}

// The replay has looked for a file on the PATH that the record has, and has read none of that name.
std::string missing_from_inputs(const inputs::Inputs& recorded, const inputs::Inputs& now,
                                const scenarios::ProgramSpec& program) {
  std::set<fs::path> read;
  for (const auto& [name, hash] : now) {
    if (inputs::is_file(name, hash)) read.insert(fs::path(name).filename());
  }
  const std::set<fs::path> folders = folders_on_path(program);
  for (const auto& [name, hash] : recorded) {
    const fs::path path = (fs::path(program.folder) / name).lexically_normal();
    if (inputs::is_file(name, hash) && now.contains(name) && !read.contains(path.filename()) &&
        folders.contains(path.parent_path() / ""))
      return path.filename();
  }
  return {};
}

// The program that a line of a shell or of the dynamic loader complains about, or nothing.
std::string_view program_of_complaint(std::string_view line) {
  const auto last_part = [](std::string_view text) {
    const std::size_t colon = text.rfind(": ");
    return colon == text.npos ? std::string_view() : text.substr(colon + 2);
  };
  // "w.sh: 4: db: not found", "w.sh: line 4: db: command not found"
  for (const std::string_view end : {": not found", ": command not found"}) {
    if (!line.ends_with(end)) continue;
    std::string_view rest = line.substr(0, line.size() - end.size());
    const std::string_view name = last_part(rest);
    if (name.empty()) continue;
    rest.remove_suffix(name.size() + 2);
    if (rest.ends_with(": exec")) rest.remove_suffix(std::string_view(": exec").size());
    const std::string_view place = last_part(rest);
    if (!place.empty() && place.find_first_not_of("line 0123456789") == place.npos) return name;
  }
  const bool is_of_loader = line.find(": error while loading shared libraries: ") != line.npos ||
                            line.find("' not found (required by ") != line.npos;
  return is_of_loader ? line.substr(0, line.find(": ")) : std::string_view();
}

bool has_recorded_complaint(const fs::path& record, std::string_view program) {
  std::error_code error;
  for (const auto& log : fs::recursive_directory_iterator(record, error)) {
    if (log.path().extension() != ".log") continue;
    const std::string text = reports::file_content(log.path()).value_or("");
    if (std::ranges::count(reports::lines_of(text), program, program_of_complaint) > 0) return true;
  }
  return false;
}

}  // namespace

std::string missing_program(const fs::path& record, const scenarios::ProgramSpec& program,
                            const scenarios::RunResult& replayed) {
  for (const std::string_view line : reports::lines_of(replayed.last_output)) {
    const std::string_view name =
        program_of_complaint(line.substr(std::min(line.size(), line.find_first_not_of(" |"))));
    if (!name.empty() && (record.empty() || !has_recorded_complaint(record, name)))
      return std::string(name);
  }
  if (record.empty()) return {};
  const std::string recorded = reports::file_content(record / scenarios::kInputsFile).value_or("");
  return missing_from_inputs(scenarios::parse_inputs(recorded), replayed.inputs, program);
}

}  // namespace plumbline::cli
