#include "scenarios/cli/bin_options.h"

#include <fmt/format.h>

#include <cmath>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "scenarios/cli/shared_options.h"
#include "scenarios/cli/subject_options.h"
#include "scenarios/subjects/maelstrom/setup.h"

namespace plumbline::cli {

void add_shared_bin_options(CLI::App& command, BinArguments& given) {
  const auto adopt = [bin = command.get_option("--bin")](CLI::Option* option) {
    if (!bin->get_required() && !scenarios::kScriptSubject.takes(option->get_name()))
      option->needs(bin);
    return option->group(kBinOptionsGroup);
  };
  const auto add = [&](const std::string& name, auto& value, const char* help) {
    return adopt(command.add_option(name, value, help))->capture_default_str();
  };
  add(all_names_of("--workload"), given.workload,
      "such as register, set or broadcast; `list program` and `list server` have all");
  add(all_names_of("--nodes"), given.node_values, "number of nodes, or their names")
      ->allow_extra_args(false)
      ->take_all()
      ->default_str(std::to_string(given.nodes));
  adopt(command.add_flag("--lockstep", given.program.lockstep,
                         "the node speaks the lockstep protocol, and is not traced"));
  add(all_names_of("--time"), given.seconds, "simulated seconds of operations and faults")
      ->check(CLI::Range(1, 3'600));
  add("--rate", given.rate, "requests that arrive in a second, for all clients together")
      ->check(CLI::Range(0.0, 1e5));
  add(all_names_of("--clients"), given.concurrency, "number of clients; 2n is two for each node");
  add(all_names_of("--keys"), given.keys, "number of keys in use at a time")
      ->check(CLI::Range(1, 100'000));
  add("--max-txn-length", given.program.txn_length_max, "steps in a transaction")
      ->check(CLI::Range(1, 1'000))
      ->default_str("4");
  add("--max-writes-per-key", given.program.writes_per_key_max,
      "writes until a new key replaces a key")
      ->check(CLI::Range(1, 1'000'000'000));
  add("--latency", given.latency_ms, "milliseconds for each message between nodes")
      ->check(CLI::Range(0, 5'000))
      ->default_str("0.2 to 2");
  add("--latency-dist", given.latency_shape, "how latencies spread around --latency")
      ->check(CLI::IsMember({"constant", "uniform", "exponential"}));
  add(all_names_of("--faults"), given.faults,
      "kinds that `explain faults` lists, equal-clocks, or none")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("partition,bridge-partition,delay");
  add(all_names_of("--fault-interval"), given.fault_intervals,
      "seconds between faults, or a range A..B; for a node, only their mean counts")
      ->default_str(fmt::to_string(std::llround(given.fault_interval)));
  add(all_names_of("--level"), given.program.levels, "the guarantee to check")
      ->transform(level_named)
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("the strictest");
  add("--availability", given.availability, "share of operations that must succeed, or total");
  const std::vector<std::string> shapes(std::begin(programs::kTopologies),
                                        std::end(programs::kTopologies));
  add("--topology", given.program.topology, "neighbours for broadcast")
      ->check(CLI::IsMember(shapes));
}

Program::MakeSuite add_bin_options(CLI::App& sim) {
  const auto given = std::make_shared<BinArguments>();
  CLI::Option* const bin = sim.add_option("--bin", given->bin,
                                          "a node that speaks Maelstrom's protocol; words after -- "
                                          "are its arguments")
                               ->group(kBinOptionsGroup);
  add_shared_bin_options(sim, *given);
  bin->needs("--workload");
  // Every run keeps what these flags of Maelstrom ask for.
  sim.add_flag("--log-stderr,--log-net-send,--log-net-recv")->group("")->needs(bin);
  return [given](const std::vector<std::string>& words) { return suite_of_node(*given, words); };
}

}  // namespace plumbline::cli
