// plumbline export: a failure of `crash` as a script for a real kernel, and a text for a
// maintainer.

#include <filesystem>
#include <system_error>

#include "reports/run/run_files.h"
#include "reports/text.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/run/run_inputs.h"
#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/command/reproducer/reproducer.h"

namespace plumbline::cli {
namespace {

struct ExportArguments {
  std::string run;
  std::string out;
  std::string format;
};

Exit write_export(const reproducer::Failure& failure, const std::filesystem::path& folder,
                  const std::string& format) {
  namespace fs = std::filesystem;
  const fs::path script = (folder / reproducer::kScriptFile).lexically_normal();
  const fs::path text = (folder / reproducer::kTextFile).lexically_normal();
  std::error_code error;
  fs::create_directories(folder, error);
  Status written = replace_file(script, reproducer::script_of(failure));
  if (written) written = replace_file(text, reproducer::text_of(failure));
  if (!written) return fail_with(Exit::kInfrastructure, written.error().detail);
  fs::permissions(script, fs::perms::owner_exec | fs::perms::group_exec | fs::perms::others_exec,
                  fs::perm_options::add, error);
  if (format == "json") {
    print_json(
        {{"script", script.native()}, {"text", text.native()}, {"needs", failure.needs.others}});
    return Exit::kPassed;
  }
  print_text("wrote %s and %s\n", script.c_str(), text.c_str());
  for (const reproducer::TextFile& file : failure.needs.files)
    print_text("  the script contains %s\n", file.path.c_str());
  if (!failure.needs.others.empty()) {
    print_text("  it also needs %s of yours, such as %s\n",
               reports::counted(failure.needs.others.size(), "file").c_str(),
               failure.needs.others.front().c_str());
  }
  const scenarios::ProgramSpec& program = *failure.scenario.program;
  if (reproducer::commands_of(program).contains(program.folder + "/")) {
    print_text("  its commands name %s; for another machine, use relative paths\n",
               program.folder.c_str());
  }
  print_text("to try it on ext4 and XFS, run: sudo -E env \"PATH=$PATH\" bash %s\n",
             reports::shell_word(script.native()).c_str());
  return Exit::kPassed;
}

// The replay makes sure that the steps fit the programs and files that the script will have.
Exit export_replay(const scenarios::RunFile& file, const std::string& replay,
                   const std::filesystem::path& out, const std::string& format) {
  const auto run = reports::load_run_files(replay);
  if (!run) return fail_with(Exit::kInfrastructure, run.problem().text());
  const auto steps = reports::file_content(replay + "/" + crash::kStepsFile);
  if (!steps) {
    return fail_with(Exit::kIndeterminate,
                     "the check does not fail in a replay of this run, so there is nothing to "
                     "export; `plumbline replay` shows what happens now");
  }
  reproducer::Failure failure{file.scenario, run.value().sentence, crash::parse_steps(*steps)};
  if (!failure.steps.obstacle.empty()) {
    return fail_with(Exit::kIndeterminate,
                     "no script can show this failure: it " + failure.steps.obstacle);
  }
  const scenarios::ProgramSpec& program = *file.scenario.program;
  const auto inputs = reports::file_content(replay + "/" + scenarios::kInputsFile);
  failure.needs = reproducer::find_needs(scenarios::parse_inputs(inputs.value_or("")),
                                         program.folder, reproducer::commands_of(program));
  return write_export(failure, out, format);
}

Exit run_export(const Program& program, const ExportArguments& arguments) {
  const Result<scenarios::RunFile> file = load_run_argument(program, arguments.run);
  if (!file) return fail_with(Exit::kUsage, file.error().detail);
  if (!file->scenario.has_crash_points() || !file->scenario.subject().is_shell_line) {
    return fail_with(Exit::kUsage, arguments.run + " is no run of `plumbline crash --run`; " +
                                       "only those can become a script");
  }
  const scenarios::TemporaryFolder replay;
  if (!replay.path()) return fail_with(Exit::kInfrastructure, replay.path().error().detail);
  if (const Status done = replay_into(program, *file, *replay.path()); !done)
    return fail_with(Exit::kInfrastructure, done.error().detail);
  std::error_code error;
  std::filesystem::path out = arguments.out.empty() ? arguments.run : arguments.out;
  if (arguments.out.empty() && !is_directory(out, error)) out = ("." / out).parent_path();
  return export_replay(*file, *replay.path(), out, arguments.format);
}

}  // namespace

void add_export(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ExportArguments>();
  CLI::App* command =
      app.add_subcommand("export", "Write a failure of crash as a script for ext4 and XFS");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json")->required();
  command->add_option("--out", arguments->out,
                      "folder for the script and a text; by default that of the run");
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] { program.exit = run_export(program, *arguments); });
}

}  // namespace plumbline::cli
