#include "scenarios/subjects/common/settle.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <utility>

#include "nodes/base/for_terminal.h"
#include "nodes/base/hash.h"
#include "scenarios/run/checkout.h"
#include "sim/linux/inputs/harmless.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/linux/inputs/variables.h"
#include "sim/linux/machine/environment.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::programs {
namespace {

using scenarios::ProgramSpec;

constexpr std::size_t kRecordedFilesMax = 8;

struct Tried {
  ProgramSpec program;
  Trial trial;

  bool reads_same_files(const Tried& other) const {
    return trial.works && inputs::fingerprint_of_files(trial.inputs) ==
                              inputs::fingerprint_of_files(other.trial.inputs);
  }
};

bool is_of_runtime(const std::string& variable) {
  return inputs::locates_runtime(inputs::name_of_variable(variable));
}

// The shell's variables of runtimes, as a file may have them.
std::vector<std::string> runtimes_of_shell() {
  std::vector<std::string> variables = inputs::variables_of_shell();
  std::erase_if(variables, std::not_fn(is_of_runtime));
  return inputs::as_recorded(std::move(variables), {});
}

std::vector<std::string> placeholders_of(const ProgramSpec& program) {
  std::vector<std::string> all = program.variables;
  if (program.server) all = inputs::overridden(all, program.server->variables);
  std::erase_if(all, std::not_fn(inputs::is_placeholder));
  return all;
}

ProgramSpec with_runtimes_of_shell(ProgramSpec program, bool has_record) {
  if (has_record) std::erase_if(program.variables, is_of_runtime);
  program.variables = inputs::overridden(runtimes_of_shell(), program.variables);
  return program;
}

// By these files, another checkout is recognised. Those that the command names come first.
std::vector<std::string> files_in_folder(const ProgramSpec& program, const inputs::Inputs& inputs) {
  std::vector<std::string> files;
  for (const auto& [name, hash] : inputs) {
    if (!name.starts_with('/') && inputs::is_file(name, hash) &&
        for_terminal(inputs::masked(name)) == name)
      files.push_back(std::filesystem::path(name).lexically_normal());
  }
  std::ranges::sort(files);
  files.erase(std::unique(files.begin(), files.end()), files.end());
  const auto is_named = [&](const std::string& file) {
    return std::ranges::any_of(program.command,
                               [&](const std::string& word) { return word.ends_with(file); });
  };
  if (std::ranges::any_of(files, is_named)) std::erase_if(files, std::not_fn(is_named));
  files.resize(std::min(files.size(), kRecordedFilesMax));
  return files;
}

Status adopt(Tried best, ProgramSpec& program) {
  if (!best.trial.works) return best.trial.works;
  program = std::move(best.program);
  program.files = files_in_folder(program, best.trial.inputs);
  program.fingerprint = inputs::fingerprint_of_files(best.trial.inputs);
  program.start_inputs = std::move(best.trial.inputs);
  return {};
}

std::string unmet_needs(bool are_for_other_machines) {
  std::string text;
  for (const supervisor::MachineNeed& need : supervisor::probe_machine()) {
    if (need.is_met || need.is_for_other_machines != are_for_other_machines) continue;
    text += (text.empty() ? "this machine lacks " : ". It also lacks ") + need.name + "; " +
            need.remedy;
  }
  return text;
}

}  // namespace

Status check_secrets(const ProgramSpec& program, std::string_view origin) {
  std::string missing;
  for (const std::string& one : placeholders_of(program)) {
    if (!is_of_runtime(one) && inputs::with_values_of_shell({one}).empty())
      missing += (missing.empty() ? "" : ", ") + for_terminal(inputs::name_of_variable(one));
  }
  if (missing.empty()) return {};
  return Error{Errc::kInvalid,
               std::string(origin) + ": your shell lacks " + missing +
                   "; values that may be secret are not saved, so export each of these variables"};
}

inputs::Secrets secrets_of(const ProgramSpec& program) {
  std::vector<std::string> secrets = inputs::with_values_of_shell(placeholders_of(program));
  return inputs::Secrets(inputs::secrets_among(std::move(secrets), {}));
}

Status settle_program(scenarios::Scenario& scenario, std::string_view origin,
                      const TryProgram& try_out) {
  ProgramSpec& program = *scenario.program;
  const auto tried = [&](ProgramSpec candidate) {
    Trial trial = try_out(candidate);
    return Tried{std::move(candidate), std::move(trial)};
  };
  const bool has_record = std::ranges::any_of(
      program.variables, [](const std::string& one) { return one.starts_with("PATH="); });
  const bool is_replay = !program.follows_shell;
  program.follows_shell = program.follows_shell || !has_record;
  if (Status complete = check_secrets(program, origin); !complete) return complete;
  // The secrets of runtimes, such as the login at a server of packages, belong to the machine.
  for (const std::string& one : runtimes_of_shell()) {
    if (inputs::is_placeholder(one))
      program.variables = inputs::overridden({one}, program.variables);
  }
  const std::string folder = scenarios::choose_folder(program, origin);
  const ProgramSpec here = scenarios::in_folder(program, folder);
  if (scenario.subject().has_images) {
    // Compose names a project after its folder, and a replay needs the recorded names of images.
    ProgramSpec shown = program;
    if (shown.shown_as.empty()) shown.shown_as = program.folder;
    shown.folder = folder;
    if (is_replay && shown.shown_as.starts_with('/') &&
        std::filesystem::path(shown.shown_as).filename() !=
            std::filesystem::path(folder).filename()) {
      if (Tried other = tried(shown); other.trial.works) return adopt(std::move(other), program);
    }
    return adopt(tried(here), program);
  }
  const ProgramSpec of_shell = with_runtimes_of_shell(here, has_record);

  // A replay prefers the recorded variables. A test of today's program needs a reason to use them.
  Tried best = tried(program.follows_shell ? of_shell : here);
  bool uses_record = has_record && (!program.follows_shell || of_shell == here);
  if (has_record && of_shell != here && program.follows_shell == best.trial.works.ok()) {
    Tried other = tried(program.follows_shell ? here : of_shell);
    if (program.follows_shell ? other.reads_same_files(best) : other.trial.works.ok()) {
      best = std::move(other);
      uses_record = !uses_record;
    }
  }
  if (!best.trial.works) return best.trial.works;

  // The program could reach the former checkout by a path such as ../lib, so its files must agree.
  ProgramSpec shown = uses_record ? program : with_runtimes_of_shell(program, has_record);
  if (shown.shown_as.empty()) shown.shown_as = program.folder;
  shown.folder = folder;
  if (shown.shown_as.starts_with('/') && shown.shown_as != "/" && shown.shown_as != folder) {
    if (Tried other = tried(shown); other.reads_same_files(best)) best = std::move(other);
  }
  return adopt(std::move(best), program);
}

std::vector<std::string> environment_of(const ProgramSpec& program) {
  return inputs::overridden(supervisor::fixed_variables(),
                            inputs::with_values_of_shell(program.variables));
}

inputs::Inputs settings_of(const scenarios::Scenario& scenario) {
  const ProgramSpec& program = *scenario.program;
  inputs::Inputs inputs = supervisor::facts_of_machine();
  if (scenario.subject().has_images) return inputs;
  inputs::add_variables(environment_of(program), secrets_of(program), inputs);
  for (std::uint64_t& hash = inputs["the command"]; const std::string& word : program.command)
    hash = hash_bytes(word, hash);
  inputs["the working directory"] =
      hash_bytes(program.shown_as.empty() ? program.folder : program.shown_as);
  return inputs;
}

std::string lacks_of_machine(const scenarios::ProgramSpec& program) {
  return program.lockstep ? "" : unmet_needs(/*are_for_other_machines=*/false);
}

void note_lacks_of_machine(const scenarios::ProgramSpec& program) {
  static bool has_noted = false;
  if (program.lockstep || std::exchange(has_noted, true)) return;
  if (const std::string lacks = lacks_of_machine(program); !lacks.empty())
    std::fprintf(stderr, "note: some programs do not repeat here, because %s\n", lacks.c_str());
  if (const std::string lacks = unmet_needs(/*are_for_other_machines=*/true); !lacks.empty())
    std::fprintf(stderr, "note: runs may differ on other machines, because %s\n", lacks.c_str());
}

}  // namespace plumbline::programs
