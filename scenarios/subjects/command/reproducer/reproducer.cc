#include "scenarios/subjects/command/reproducer/reproducer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include "reports/text.h"
#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/subjects/command/reproducer/functions.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/variables.h"

namespace plumbline::reproducer {
namespace {

constexpr std::size_t kColumns = 100;
constexpr std::size_t kOthersNamedMax = 8;

constexpr const char* kHead = R"(#!/usr/bin/env bash
# Shows a failure on real ext4 and XFS. `plumbline export` has written it from this simulation:
#
{sentence}#
# usage: sudo -E env "PATH=$PATH" ./{name} [ext4] [xfs]
#
{needs}#
# Each trial makes a file system on a new loop device in memory, and runs SETUP, WORK and CHECK
# with $DATA on it. CHECK reads what WORK has printed. These commands cannot change the machine's
# files, and have only loopback. The script never edits their data: the kernel loses it.
#
# It exits with 1 if the failure appears, with 0 if it does not, and with 2 if a control fails.

# shellcheck disable=SC2016  # another shell expands the variables in these commands
SETUP={setup}
WORK={work}
CHECK={check}
TIME_LIMIT={seconds} # seconds for each of them
OTHER_FOLDERS=({folders})
{variables}
failure() {{
{failure}}}

# The check must pass after these steps.
control() {{
{control}}}

)";

constexpr const char* kText = R"(# {title}

A simulation of the disk has found this failure:

{sentence}
## To reproduce

`{name}` tries it on real ext4 and XFS, beside a control that must pass. It needs root,
`strace` and `xfsprogs`, and writes only to loop devices of its own. Its last lines have the result:

    sudo -E env "PATH=$PATH" ./{name}

It runs these commands:

{commands}
## The decisive calls

These are the simulated calls in the form of `strace -y`, numbered among those that change or sync a
file. Here `fsync` also stands for `fdatasync`, `pwrite64` for `write`, and `ftruncate` for
`O_TRUNC` and `fallocate`.

{calls}
## Versions

{needs})";

// Each line begins with the prefix.
std::string wrapped(std::string_view prefix, const std::string& text) {
  std::istringstream words(reports::plain(text));
  std::string lines, line;
  for (std::string word; words >> word; line += " " + word) {
    if (line.empty() || prefix.size() + line.size() + word.size() < kColumns) continue;
    lines += fmt::format("{}{}\n", prefix, line);
    line.clear();
  }
  return fmt::format("{}{}{}\n", lines, prefix, line);
}

// As a block of code in Markdown.
std::string indented(const std::string& text) {
  std::string lines;
  for (const std::string_view line : reports::lines_of(text))
    lines += "    " + reports::plain(line) + "\n";
  return lines;
}

std::string describe_needs(const Needs& needs) {
  std::string text =
      needs.packages.empty()
          ? "The simulated run has read no file of a package of Debian, conda or npm."
          : fmt::format("The simulated run has used these packages: {}.",
                        fmt::join(needs.packages, ", "));
  if (needs.others.empty()) return text;
  std::vector<std::string> names;
  for (const std::string& path : needs.others) {
    if (names.size() == kOthersNamedMax) break;
    names.push_back(path.starts_with("./") ? path
                                           : std::filesystem::path(path).filename().native());
  }
  if (needs.others.size() > names.size())
    names.push_back(fmt::format("and {} more", needs.others.size() - names.size()));
  return fmt::format("{} It also needs these files, which the script does not contain: {}.", text,
                     fmt::join(names, ", "));
}

// The commands inherit all variables of the shell. So the script sets none that describes the
// machine, and asks only for the secrets that its own text names.
std::string set_variables(const Failure& failure) {
  std::string texts = commands_of(*failure.scenario.program);
  for (const TextFile& file : failure.needs.files) texts += " " + file.text;
  const std::set<std::string> words = inputs::words_in(texts, "_");
  std::string lines;
  for (const std::string& one : failure.scenario.program->variables) {
    const std::string name = inputs::name_of_variable(one);
    if (inputs::locates_runtime(name) || inputs::is_of_session(name)) continue;
    if (!inputs::is_placeholder(one)) {
      lines += "export " + harness::quote_for_shell(one) + "\n";
    } else if (words.contains(name)) {
      lines +=
          fmt::format("printenv {0} >/dev/null || {{ echo export {0} first && exit 2; }}\n", name);
    }
  }
  return lines;
}

std::string host_folders(const scenarios::ProgramSpec& program) {
  std::vector<std::string> folders;
  for (const std::string& one : program.variables) {
    if (inputs::name_of_variable(one) != "HOST_FOLDERS") continue;
    std::istringstream words(one.substr(one.find('=') + 1));
    for (std::string word; words >> word;) folders.push_back(harness::quote_for_shell(word));
  }
  return fmt::to_string(fmt::join(folders, " "));
}

std::string write_file(const TextFile& file) {
  std::string end = "END_OF_FILE";
  while (file.text.contains(end)) end += "_";
  // A here-document always ends with a line end.
  const bool has_line_end = file.text.empty() || file.text.ends_with('\n');
  return fmt::format("  {} <<'{}' | install -D -m {} /dev/stdin {}\n{}{}{}\n",
                     has_line_end ? "cat" : "head -c -1", end, file.is_executable ? 755 : 644,
                     harness::quote_for_shell("./" + file.path), file.text,
                     has_line_end ? "" : "\n", end);
}

}  // namespace

std::string commands_of(const scenarios::ProgramSpec& program) {
  const scenarios::ServerSpec& spec = program.on_hosts();
  return (spec.setup.empty() ? "" : "setup: " + spec.setup + "\n") +
         "work:  " + program.command.front() + "\ncheck: " + spec.check;
}

std::string script_of(const Failure& failure) {
  using fmt::arg;
  using harness::quote_for_shell;
  const scenarios::ProgramSpec& program = *failure.scenario.program;
  const auto quoted = [](const std::string& line) {
    return line.empty() ? "true" : quote_for_shell(line);
  };
  std::string script = fmt::format(
      kHead, arg("sentence", wrapped("#  ", failure.sentence)), arg("name", kScriptFile),
      arg("needs", wrapped("#", describe_needs(failure.needs))),
      arg("setup", quoted(program.on_hosts().setup)), arg("work", quoted(program.command.front())),
      arg("check", quoted(program.on_hosts().check)),
      arg("seconds", std::max<std::int64_t>(1, failure.scenario.duration_ms / 1000)),
      arg("folders", host_folders(program)), arg("variables", set_variables(failure)),
      arg("failure", failure.steps.failure), arg("control", failure.steps.control));
  script += "# The files of the commands. They appear in the current folder only within a trial.\n";
  script += "write_files() {\n";
  for (const TextFile& file : failure.needs.files) script += write_file(file);
  if (failure.needs.files.empty()) script += "  true\n";
  const std::string_view functions = shell_functions();
  return fmt::format("{}}}\n\n{}", script, functions.substr(functions.find('\n') + 1));
}

std::string text_of(const Failure& failure) {
  using fmt::arg;
  const scenarios::ProgramSpec& program = *failure.scenario.program;
  return fmt::format(
      kText,
      arg("title", program.on_hosts().crash->fails_calls ? "A failure after a sync has failed"
                                                         : "A failure after a crash"),
      arg("sentence", wrapped("   ", failure.sentence)), arg("name", kScriptFile),
      arg("commands", indented(commands_of(program))), arg("calls", indented(failure.steps.calls)),
      arg("needs", wrapped("   ", describe_needs(failure.needs))));
}

}  // namespace plumbline::reproducer
