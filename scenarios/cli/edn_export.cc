#include "scenarios/cli/edn_export.h"

#include <filesystem>
#include <optional>
#include <system_error>

#include "checker/formats/export_edn.h"
#include "nodes/base/for_terminal.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {
namespace {

std::optional<std::string> find_export_refusal(const checker::History& history,
                                               const std::string& source,
                                               const std::string& target) {
  if (target == "-") return "standard output has the verdict; name a file";
  std::error_code ignored;
  if (std::filesystem::equivalent(source == "-" ? "/dev/stdin" : source, target, ignored))
    return "this would overwrite the history; name another file";
  // Jepsen's checkers take the order of the lines for the order in time.
  if (history.meta.completions_only) {
    return "the history has no invocations, so the export would invent an order in time; "
           "record the invocations too";
  }
  for (const checker::Operation& operation : history.operations) {
    if (operation.function != checker::Function::kOwn) continue;
    return "Jepsen's format lacks the function \"" + for_terminal(operation.name()) +
           "\"; check this history with the program that defines it, without --export-edn";
  }
  return std::nullopt;
}

}  // namespace

Exit export_edn(const checker::History& history, const std::string& source,
                const std::string& target) {
  if (const auto refusal = find_export_refusal(history, source, target))
    return fail_with(Exit::kUsage, "--export-edn " + target + ": " + *refusal);
  const checker::Status written = checker::write_edn_file(target, history);
  if (written) return Exit::kPassed;
  return fail_with(Exit::kInfrastructure, "--export-edn " + written.problem().text() +
                                              "; name a file in a writable folder with free space");
}

}  // namespace plumbline::cli
