
#include "scenarios/campaign/rerun.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/run/run_directory.h"

namespace plumbline::cli {

void add_version(CLI::App& app, Program& program) {
  CLI::App* command = app.add_subcommand("version", "Print the version and the build");
  auto format = std::make_shared<std::string>();
  add_format_option(*command, *format);
  command->callback([format, &program] {
    if (*format == "json") {
      print_json({{"version", PLUMBLINE_VERSION}, {"build", scenarios::build_id()}});
    } else {
      print_text("plumbline %s\n", scenarios::build_id().c_str());
    }
    program.exit = Exit::kPassed;
  });
}

void add_rerun(CLI::App& app, Program& program) {
  CLI::App* command =
      app.add_subcommand("rerun", "Run once in this process, for a determinism check");
  command->group("");
  auto files = std::make_shared<std::vector<std::string>>();
  command->add_option("FILES", *files)->required()->expected(1, 2);
  const CLI::Option* const cores = command->add_flag("--cores");
  command->callback([files, cores, &program] {
    const std::string trace = files->size() > 1 ? files->back() : "";
    program.exit = static_cast<Exit>(
        scenarios::rerun_main(program.systems, files->front(), trace, cores->count() > 0));
  });
}

}  // namespace plumbline::cli
