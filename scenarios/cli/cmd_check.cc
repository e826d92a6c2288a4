// plumbline check: judges histories, ours or anybody's.

#include <sys/resource.h>

#include <algorithm>
#include <iostream>
#include <new>
#include <optional>

#include "checker/check.h"
#include "checker/excerpt.h"
#include "checker/formats/load.h"
#include "checker/initial_value.h"
#include "checker/verdict/render.h"
#include "checker/verdict/verdict_json.h"
#include "nodes/base/json/json.h"
#include "reports/run/check_page.h"
#include "reports/text.h"
#include "scenarios/cli/check_manifest.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/edn_export.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/terminal.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::cli {
namespace {

// So often somebody who waits for a large history is told that it is being read.
constexpr std::uint64_t kBytesPerLine = 64U << 20;
constexpr std::size_t kOperationsWorthALine = 500'000;

struct CheckArguments {
  std::vector<std::string> histories;
  std::string manifest;
  std::string input;
  std::string semantics;
  std::string params;
  checker::CheckOptions options;
  std::uint64_t memory = std::uint64_t{8} << 30;
  std::string format = "text";
  std::string html;
  std::string edn;
  std::string program = "plumbline";  // or a user's, which may have rules of its own
  TerminalOptions terminal;
};

void tell(const CheckArguments& arguments, const std::string& line) {
  if (arguments.terminal.progress != "none") print_note("%s\n", line.c_str());
}

checker::Progress progress_of(const CheckArguments& arguments, const std::string& name) {
  return [&arguments, name, next = kBytesPerLine](std::uint64_t bytes) mutable {
    if (bytes < next) return;
    tell(arguments, name + ": " + std::to_string(bytes >> 20) + " MB read");
    next = bytes + kBytesPerLine;
  };
}

checker::Result<checker::History> load(const CheckArguments& arguments, const std::string& path) {
  const bool standard_input = path == "-";
  const std::string name = standard_input ? "standard input" : path;
  checker::LoadOptions options;
  options.format = arguments.input;
  options.model = arguments.options.model;
  options.semantics = arguments.semantics;
  options.params = arguments.params;
  options.workload = arguments.options.workload;
  options.progress = progress_of(arguments, name);
  return standard_input ? checker::load_history(std::cin, name, options)
                        : checker::load_history_file(path, options);
}

// Options that may turn the verdict.
std::vector<std::string> hints_for(const CheckArguments& arguments,
                                   const checker::CheckResult& result,
                                   const checker::History& history) {
  std::vector<std::string> hints;
  const checker::CheckOptions& options = arguments.options;
  if (const auto initial = checker::find_likely_initial_value(history, options, result)) {
    hints.push_back(
        "if the store began with " + to_text(*initial) + ", pass" +
        reports::shell_options({"--params", checker::Params{.initial = initial}.text()}));
  }
  if (checker::may_be_excerpt(history, options, result))
    hints.emplace_back(
        "if the file is only a part of a history, --params excerpt allows earlier writes");
  if (options.workload.empty() && options.level.empty() && result.model == "counter" &&
      result.verdict == checker::Verdict::kInvalid)
    hints.emplace_back(
        "if reads may lag until the final ones, as in Maelstrom, pass --workload pn-counter");
  return hints;
}

// The options of the check are in its result. Those that only the loader needs come first.
std::string command_of(const CheckArguments& arguments, const std::string& path,
                       const checker::CheckResult& result) {
  std::vector<std::string> words;
  if (!arguments.input.empty()) words = {"--input", arguments.input};
  if (!arguments.semantics.empty()) words.insert(words.end(), {"--semantics", arguments.semantics});
  words.insert(words.end(), result.options.begin(), result.options.end());
  return reports::check_command(arguments.program, path, words);
}

bool write_page(const CheckArguments& arguments, const std::string& path,
                const checker::CheckResult& result, const checker::History& history,
                const std::vector<std::string>& hints) {
  const reports::CheckPageOptions page{command_of(arguments, path, result), arguments.program,
                                       hints};
  return inputs::write_file(arguments.html, reports::check_page(result, history, path, page));
}

void print(const CheckArguments& arguments, const std::string& path,
           const checker::CheckResult& result, const checker::History& history,
           const std::vector<std::string>& hints) {
  if (arguments.format == "text") {
    print_text("%s: %s", path.c_str(), checker::render_text(result, history).c_str());
    for (const std::string& hint : hints) print_text("  %s\n", hint.c_str());
  } else if (arguments.histories.size() == 1) {
    print_json_text(checker::to_json(result));
  } else {
    // One line for each history, so that the output of many is JSON lines.
    nlohmann::ordered_json line;
    line["file"] = path;
    line["result"] = parse_json_or_throw<nlohmann::ordered_json>(checker::to_json(result));
    print_json_text(dump_json_lossy(line) + "\n");
  }
}

// So that a search ends with a message before the system ends it without one.
void limit_memory(std::uint64_t bytes) {
#ifndef PLUMBLINE_SANITIZED
  rlimit limit{};
  ::getrlimit(RLIMIT_AS, &limit);
  limit.rlim_cur = std::min<rlim_t>(bytes, limit.rlim_max);
  ::setrlimit(RLIMIT_AS, &limit);
#else
  (void)bytes;
#endif
}

Exit check_one(const CheckArguments& arguments, const std::string& path) {
  const auto history = load(arguments, path);
  if (!history) return fail_with(Exit::kUsage, history.problem().text());
  if (const auto used = checker::check_params(history.value(), arguments.options); !used)
    return fail_with(Exit::kUsage, path + ": " + used.problem().text());
  // The export comes first, because the check may take long or run out of memory.
  const Exit exported =
      arguments.edn.empty() ? Exit::kPassed : export_edn(history.value(), path, arguments.edn);
  if (history.value().operations.size() >= kOperationsWorthALine) {
    tell(arguments,
         path + ": checking " + std::to_string(history.value().operations.size()) + " operations");
  }
  const checker::CheckResult result = checker::check_history(history.value(), arguments.options);
  const std::vector<std::string> hints = hints_for(arguments, result, history.value());
  print(arguments, path, result, history.value(), hints);
  const Exit exit = worst(exit_of(result.verdict), exported);
  if (arguments.html.empty() || write_page(arguments, path, result, history.value(), hints))
    return exit;
  return fail_with(worst(exit, Exit::kInfrastructure), arguments.html + ": cannot be written");
}

std::optional<std::string> fault_of(CheckArguments& arguments) {
  if (arguments.histories.empty() && arguments.manifest.empty()) {
    return "check needs a HISTORY or --manifest";
  }
  if (!arguments.html.empty() && arguments.histories.size() != 1) {
    return "--html needs exactly one HISTORY";
  }
  if (!arguments.edn.empty() && arguments.histories.size() != 1) {
    return "--export-edn needs exactly one HISTORY, not " +
           std::to_string(arguments.histories.size());
  }
  const checker::CheckOptions& options = arguments.options;
  if (arguments.histories.empty() && !options.workload.empty())
    return "--workload does not apply to a manifest; give it a column named workload";
  if (const auto named = checker::check_names(arguments.options); !named) {
    return named.problem().text();
  }
  if (const auto semantics = checker::Semantics::parse(arguments.semantics); !semantics) {
    return "--semantics: " + semantics.problem().reason;
  }
  auto params = checker::Params::parse(arguments.params);
  if (!params) return "--params: " + params.problem().reason;
  if (!arguments.params.empty()) arguments.options.params = params.value();
  return std::nullopt;
}

Exit run(CheckArguments& arguments) {
  if (const auto fault = fault_of(arguments)) return fail_with(Exit::kUsage, *fault);
  limit_memory(arguments.memory);
  Exit exit = Exit::kPassed;
  if (!arguments.manifest.empty()) {
    exit = check_manifest(arguments.manifest, arguments.options.step_budget);
  }
  for (const std::string& path : arguments.histories) {
    try {
      exit = worst(exit, check_one(arguments, path));
    } catch (const std::bad_alloc&) {
      complain(path + ": the check needs more memory than it may use; set a larger --memory or a " +
               "smaller --budget");
      exit = worst(exit, Exit::kInfrastructure);
    }
  }
  return exit;
}

void add_options(CLI::App& command, CheckArguments& arguments) {
  command.add_option("HISTORY", arguments.histories, "history files; - for standard input");
  command.add_option(
      "--model", arguments.options.model,
      "model of the data, such as cas-register (default: from the functions in the history)");
  command
      .add_option(all_names_of("--workload"), arguments.options.workload,
                  "judge by the rules of this workload of Maelstrom, such as g-counter")
      ->transform(workload_for_nodes);
  command
      .add_option(all_names_of("--level"), arguments.options.level,
                  "guarantee to check: linearizable, session, serializable, ...")
      ->transform(level_named);
  command.add_option("--semantics", arguments.semantics,
                     "meaning of some answers: failed-cas-observed, nil-read-unknown, ...");
  command.add_option(
      "--params", arguments.params,
      "facts that the history lacks: init=0, total=100, excerpt, independent-keys, ...");
  command.add_option("--input", arguments.input,
                     "format of the histories (default: from their content)");
  command.add_option("--budget", arguments.options.step_budget,
                     "number of search steps after which the verdict is unknown");
  command
      .add_option("--memory", arguments.memory, "stop when this much memory is used, such as 8G")
      ->transform(CLI::AsSizeValue(false));
  add_format_option(command, arguments.format);
  command.add_option("--html", arguments.html, "write a report on the history to this file");
  command.add_option("--export-edn", arguments.edn,
                     "also write the history to this file in Jepsen's EDN, for Elle or Knossos");
  command.add_option(
      "--manifest", arguments.manifest,
      "check the histories that this table lists, and compare the verdicts with the expected ones");
  add_progress_option(command, arguments.terminal.progress);
}

}  // namespace

void add_check(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<CheckArguments>();
  arguments->options = program.systems.first().check;
  if (!program.systems.first().program) arguments->program = program.systems.program();
  CLI::App* command = app.add_subcommand(
      "check", "Check recorded histories, of any system (docs/testing/checking.md)");
  add_options(*command, *arguments);
  command->callback([arguments, &program] { program.exit = run(*arguments); });
}

}  // namespace plumbline::cli
