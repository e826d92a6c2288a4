#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/quick_build.h"
#include "real/command_line/manual.h"
#include "real/command_line/parse.h"
#include "real/command_line/refusal.h"
#include "real/plumbd/bootstrap_flags.h"
#include "real/plumbd/log_flags.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/salvage_commands.h"
#include "real/plumbd/signals.h"
#include "real/plumbd/stores/table.h"

namespace {

using plumbline::process::Exit;

plumbline::Manual manual() {
  const auto code = [](Exit exit) { return static_cast<int>(exit); };
  return {plumbline::process::first_commands(),
          {{code(Exit::kStopped), "stopped by SIGTERM or SIGINT"},
           {code(Exit::kHalted), "halted; the last line has the reason"},
           {code(Exit::kUsage), "wrong usage or configuration: a later start fails too"},
           {code(Exit::kMachine),
            "the machine refused an address, a file or a lock: a later start may succeed"}}};
}

// The exit code, unless a command is to run.
std::optional<int> parse(CLI::App& app, int argc, char** argv) {
  plumbline::add_manual_options(app, manual());
  if (argc == 1) {
    std::fputs(plumbline::first_steps(app, manual()).c_str(), stderr);
    return static_cast<int>(Exit::kUsage);
  }
  if (const auto error = plumbline::parse_arguments(app, argc, argv)) {
    if (error->get_exit_code() == 0) return 0;  // --help, --version
    plumbline::process::print_to_log("plumbd: " + plumbline::refusal(app, *error, argc, argv));
    return static_cast<int>(Exit::kUsage);
  }
  return std::nullopt;
}

}  // namespace

int main(int argc, char** argv) {
  plumbline::process::mind_signals();
  const std::string_view path = argv[0];
  for (const auto* const kind : plumbline::process::store_kinds()) {
    if (kind->alias != nullptr && kind->alias == path.substr(path.rfind('/') + 1))
      return static_cast<int>(kind->run_alias(argc));
  }
  CLI::App app{"Runs one node of a Plumbline store.", "plumbd"};
  app.require_subcommand(1);
  app.set_version_flag("--version", "plumbd " PLUMBLINE_VERSION);
  std::vector<std::string> words = plumbline::process::without_init({argv, argv + argc});
  std::vector<char*> pointers(words.size() + 1);
  for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = words[i].data();
  plumbline::process::CommandLine line{app, static_cast<int>(words.size()), pointers.data(),
                                       plumbline::console::page_files()};
  add_store_commands(line);
  plumbline::process::SalvageFlags salvage;
  add_salvage_commands(app, salvage);
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; }))
    plumbline::process::add_log_flags(*command);
  plumbline::process::add_init_command(app);
  if (const std::optional<int> exit = parse(app, line.argc, line.argv)) return *exit;
  if (salvage.command != plumbline::process::SalvageFlags::Command::kNone)
    return static_cast<int>(run_salvage(salvage));
  if (app.got_subcommand("init")) {
    plumbline::process::log_refusal(words.at(2) +
                                    " is no command of a node; see `plumbd init --help`");
    return static_cast<int>(Exit::kUsage);
  }
  plumbline::process::warn_of_unknown_variables(app, "PLUMBLINE_");
  if (plumbline::kIsQuickBuild) plumbline::process::log_line("warning", plumbline::kQuickBuildNote);
  return static_cast<int>(line.runs.at(app.get_subcommands().front())());
}
