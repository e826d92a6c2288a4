// plumbline maelstrom test: `sim --bin` with the command line and the defaults of Maelstrom.

#include <cstdio>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "checker/history/whole_file.h"
#include "nodes/base/for_terminal.h"
#include "nodes/base/typed_text.h"
#include "reports/campaign/suite.h"
#include "reports/json_fields.h"
#include "reports/text.h"
#include "scenarios/cli/bin_options.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/terminal.h"

namespace plumbline::cli {
namespace {

struct MaelstromArguments {
  BinArguments bin{.workload = "lin-kv",
                   .program = {.writes_per_key_max = 16, .as_maelstrom = true},
                   .nodes = 5,
                   .seconds = 60,
                   .rate = 5,
                   .concurrency = "1n",
                   .keys = 10,
                   .latency_ms = 0,
                   .faults = {"none"},
                   .fault_interval = 10};
  std::string names_file;
};

// Each flag, and the kind of lines of `replay` that it prints.
constexpr std::pair<const char*, const char*> kLogFlags[] = {
    {"--log-stderr", "log"}, {"--log-net-send", "net.send"}, {"--log-net-recv", "net.deliver"}};

// As values of --nodes. With a number, the names begin at n0.
Result<std::vector<std::string>> node_values_of(const MaelstromArguments& given) {
  std::vector<std::string> values = given.bin.node_values;
  if (given.names_file.empty())
    return values.empty() ? std::vector<std::string>{"n1,n2,n3,n4,n5"} : values;
  const auto text = checker::read_whole_file(given.names_file, 1);
  if (!text) return Error{Errc::kInvalid, "--nodes-file " + text.problem().text()};
  std::istringstream file(text.value());
  for (std::string name; file >> name;) values.push_back(name);
  if (!values.empty()) return values;
  return Error{Errc::kInvalid,
               "--nodes-file " + given.names_file + " has no name; write one in each line"};
}

Result<Suite> maelstrom_suite(const MaelstromArguments& given,
                              const std::vector<std::string>& words) {
  const auto nodes = node_values_of(given);
  if (!nodes) return nodes.error();
  BinArguments bin = given.bin;
  bin.node_values = *nodes;
  bin.workload = workload_for_nodes(bin.workload);
  // Maelstrom ignores the options of other workloads.
  if (!bin.workload.starts_with("txn-")) bin.program.levels.clear();
  if (bin.workload == "lin-kv") bin.program.writes_per_key_max.reset();
  for (std::string& kind : bin.faults) kind = std::string(trimmed(kind));
  // A web page may have turned a hyphen into a dash.
  for (const std::string& word : words) {
    if (word.starts_with("–") || word.starts_with("—"))
      complain(for_terminal(word) +
               " begins with a dash, so it is an argument for the node; for an option, type two "
               "hyphens");
  }
  return suite_of_node(bin, words);
}

void add_maelstrom_options(CLI::App& test, MaelstromArguments& given) {
  test.option_defaults()->take_last()->group(kBinOptionsGroup);
  test.add_option("--bin", given.bin.bin, "the node")->required();
  test.add_option("--nodes-file", given.names_file, "file with a name in each line")
      ->check(CLI::ExistingFile);
  add_shared_bin_options(test, given.bin);
  test.get_option("--nodes")->default_str("n1 to n5");
  test.get_option("--latency")->default_str("0");
  test.get_option("--max-writes-per-key")->default_str("16");
  test.get_option("--faults")->description("partition, kill or pause")->default_str("none");
  test.get_option("--fault-interval")->description("mean seconds until a fault begins or ends");
  for (const auto& [flag, kind] : kLogFlags)
    test.add_flag(flag)->description(std::string("print each ") + kind + " line of the last seed");
  // Jepsen's options for real machines have no effect under Maelstrom either.
  test.add_flag("--no-ssh,--strict-host-key-checking,--leave-db-running,--logging-json")->group("");
  test.add_option("--username,--password,--ssh-private-key")->group("");
}

// A seed that passes keeps no trace, so `replay` runs it again.
void print_logs(const CLI::App& test, Program program, const std::string& workload) {
  std::string kinds;
  for (const auto& [flag, kind] : kLogFlags) {
    if (test.count(flag) > 0) kinds.append(kinds.empty() ? "" : "|").append(kind);
  }
  if (kinds.empty() || program.exit == Exit::kUsage || interrupted()) return;
  if (test.get_option("--format")->as<std::string>() == "json") return;
  const auto out = test.get_option("--out")->as<std::string>();
  // The command always runs its seeds, so the last result is its own.
  const std::string results = reports::file_content(out + "/results.jsonl").value_or("");
  std::string scenario, seed;
  for (const std::string_view text : reports::lines_of(results)) {
    const reports::Json line = reports::parsed(std::string(text));
    if (!reports::text_in(line, "scenario").starts_with(workload)) continue;
    scenario = reports::text_in(line, "scenario");
    seed = reports::text_in(line, "seed");
  }
  if (seed.empty()) return;
  print_text("\n");
  std::fflush(stdout);
  CLI::App app;
  add_replay(app, program);
  std::vector<std::string> last_first = {"--grep=^ *[^ ]+ [^ ]+ (" + kinds + ") ",
                                         "--scenario=" + out + "/" + scenario + ".json",
                                         "--seed=" + seed, "replay"};
  app.parse(last_first);
}

}  // namespace

void add_maelstrom(CLI::App& app, Program& program) {
  const auto given = std::make_shared<MaelstromArguments>();
  CLI::App* const maelstrom =
      app.add_subcommand("maelstrom", "Run the command `maelstrom test` in the simulator");
  maelstrom->require_subcommand(1);
  CLI::App* const test =
      maelstrom->add_subcommand("test", "Test a node with the options and defaults of Maelstrom");
  make_front_of_sim(*test, program, [given](CLI::App& command) {
    add_maelstrom_options(command, *given);
    return [given](const auto& words) { return maelstrom_suite(*given, words); };
  });
  maelstrom->callback([test, given, &program] {
    print_logs(*test, program, workload_for_nodes(given->bin.workload));
  });
  CLI::App* const serve = maelstrom->add_subcommand("serve", "Say where the results are");
  const auto format = std::make_shared<std::string>();
  add_format_option(*serve, *format);
  serve->allow_extras()->callback([format] {
    const char* const page = "out/WORKLOAD/suite.html";
    if (*format == "json") return print_json({{"report", page}});
    print_text("The reports need no server: open %s in a browser.\n", page);
  });
}

}  // namespace plumbline::cli
