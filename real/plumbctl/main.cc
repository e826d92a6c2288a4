#include <cstdio>
#include <string_view>

#include "real/command_line/manual.h"
#include "real/command_line/parse.h"
#include "real/command_line/refusal.h"
#include "real/plumbctl/commands.h"
#include "real/plumbctl/stores/table.h"
#include "real/plumbctl/stores/wording.h"

namespace {

using namespace plumbline::ctl;

// Also a command line that cannot be read as a whole is refused in the format that it asks for.
bool wants_json(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--") return false;
    if (word == "--format=json") return true;
    if (word == "--format" && i + 1 < argc && std::string_view(argv[i + 1]) == "json") return true;
  }
  return false;
}

plumbline::Manual manual() {
  return {
      {{"plumbctl status --servers 127.0.0.1:8001",
        "shows the members of the store at this address"},
       {"plumbctl put color blue", "stores a value; PLUMBCTL_SERVERS can name the servers"},
       {"plumbctl get color", "reads it"}},
      {{exit_code(Outcome::kDone), "done"},
       {exit_code(Outcome::kRefused),
        "the key is absent, or the store refused; nothing was changed"},
       {exit_code(Outcome::kUsage), "the command line is wrong, or the output cannot be written"},
       {exit_code(Outcome::kUnreachable), "no server could do it in time; nothing was changed"},
       {exit_code(Outcome::kUnknown),
        "the answer was lost: the change may have taken effect, or may yet"}}};
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"Reads and writes keys of a Plumbline store, and manages its members.", "plumbctl"};
  app.require_subcommand(1);
  app.set_version_flag("--version", "plumbctl " PLUMBLINE_VERSION);
  app.footer(
      kSecretHelp + std::string("\n") +
      "Exit codes: 0 done; 1 absent or refused; 2 wrong usage; 3 no server could do it in time;\n"
      "4 the answer was lost: the change may have taken effect, or may yet.");
  CommonFlags flags;
  Report report;
  add_common_flags(app, flags);
  add_key_commands(app, flags, report);
  add_line_commands(app, flags, report);
  add_file_commands(app, flags, report);
  add_status_command(app, flags, report);
  add_member_commands(app, flags, report);
  add_token_command(app, flags, report);
  for (const StoreKind& kind : store_kinds()) {
    if (kind.add_commands != nullptr) kind.add_commands(app, flags, report);
  }
  plumbline::add_manual_options(app, manual());
  if (argc == 1) {
    std::fputs(plumbline::first_steps(app, manual()).c_str(), stderr);
    return exit_code(Outcome::kUsage);
  }
  if (const auto error = plumbline::parse_arguments(app, argc, argv)) {
    if (error->get_exit_code() == 0) return 0;  // --help, --version
    report = {Outcome::kUsage, plumbline::refusal(app, *error, argc, argv)};
  }
  return print(report, wants_json(argc, argv));
}
