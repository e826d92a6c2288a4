// plumbline trace: the complete trace of a run, for Perfetto or ShiViz.

#include <cstdio>

#include "reports/run/trace_export.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/temporary_folder.h"

namespace plumbline::cli {
namespace {

struct TraceArguments {
  std::string run;
  std::string format = "perfetto";
};

// The trace that a campaign keeps may lack its beginning.
Result<reports::RunFiles> replayed_files(const Program& program, const scenarios::RunFile& file) {
  const scenarios::TemporaryFolder folder;
  if (!folder.path()) return folder.path().error();
  if (const Status done = replay_into(program, file, *folder.path()); !done) return done.error();
  auto files = reports::load_run_files(*folder.path());
  if (!files) return Error{Errc::kIo, files.problem().text()};
  return std::move(files.value());
}

Exit run_trace(const Program& program, const TraceArguments& arguments) {
  const Result<scenarios::RunFile> file = load_run_with_plant(program, arguments.run);
  if (!file) return fail_with(Exit::kUsage, file.error().detail);
  const Result<reports::RunFiles> run = replayed_files(program, *file);
  if (!run) return fail_with(Exit::kInfrastructure, run.error().detail);
  if (!file->trace_hash.empty() && file->trace_hash != run->trace_hash) {
    complain("this is not the recorded trace, which has the hash " + file->trace_hash +
             " and the build " + file->build);
  }
  if (arguments.format == "shiviz") {
    print_text("%s", reports::shiviz_log(run->trace).c_str());
  } else {
    print_json_text(reports::perfetto_trace(*run));
  }
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return Exit::kPassed;
  return fail_with(Exit::kInfrastructure, "cannot write the trace to standard output");
}

}  // namespace

void add_trace(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<TraceArguments>();
  CLI::App* command = app.add_subcommand("trace", "Repeat a run, and print its trace for a viewer");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json")->required();
  command->add_option("--format", arguments->format, "perfetto, which is JSON, or shiviz")
      ->check(CLI::IsMember({"perfetto", "shiviz"}))
      ->capture_default_str();
  command->callback([arguments, &program] { program.exit = run_trace(program, *arguments); });
}

}  // namespace plumbline::cli
