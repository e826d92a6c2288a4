#include "scenarios/cli/bin_options.h"

#include <cctype>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "scenarios/programs/setup.h"

namespace plumbline::cli {

void add_shared_bin_options(CLI::App& command, BinArguments& given) {
  const auto adopt = [bin = command.get_option("--bin")](CLI::Option* option) {
    return (bin->get_required() ? option : option->needs(bin))->group(kBinOptionsGroup);
  };
  const auto add = [&](const char* name, auto& value, const char* help) {
    return adopt(command.add_option(name, value, help))->capture_default_str();
  };
  add("-w,--workload", given.workload, "such as broadcast or lin-kv; `list program` has all");
  adopt(command.add_flag("--lockstep", given.program.lockstep,
                         "the node speaks the lockstep protocol, and is not traced"));
  add("--time-limit", given.seconds, "simulated seconds of operations and faults")
      ->check(CLI::Range(1, 3'600));
  add("--rate", given.rate, "requests that arrive in a second, for all clients together")
      ->check(CLI::Range(0.0, 1e5));
  add("--concurrency", given.concurrency, "number of clients; 2n is two for each node");
  add("--key-count", given.keys, "number of keys in use at a time")->check(CLI::Range(1, 100'000));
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
  add("--nemesis,--faults", given.faults,
      "kinds that `explain faults` lists, equal-clocks, or none")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("partition,bridge-partition,delay");
  add("--nemesis-interval", given.fault_interval, "mean seconds between planned faults")
      ->check(CLI::Range(0.1, 3'600.0));
  add("--consistency-models", given.program.levels, "what transactions are held to")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("strict-serializable");
  add("--availability", given.availability, "share of operations that must succeed, or total");
  const std::vector<std::string> shapes(std::begin(programs::kTopologies),
                                        std::end(programs::kTopologies));
  add("--topology", given.program.topology, "neighbours for broadcast")
      ->check(CLI::IsMember(shapes));
  CLI::Option* const seeds = command.get_option("--seeds");
  const auto set_seeds = [seeds](const std::string& count) {
    seeds->add_result(count)->run_callback();
  };
  adopt(command.add_option_function<std::string>("--test-count", set_seeds,
                                                 "Maelstrom's name for --seeds"));
}

Program::MakeScenario add_bin_options(CLI::App& sim) {
  const auto given = std::make_shared<BinArguments>();
  CLI::Option* const bin = sim.add_option("--bin", given->bin,
                                          "a node that speaks Maelstrom's protocol; words after -- "
                                          "are its arguments, and --seeds is 20")
                               ->group(kBinOptionsGroup);
  const auto count_names = [given](const std::string& text) {
    if (text.empty() || std::isalpha(text[0] & 0xff) == 0) return text;
    given->program.node_names = CLI::detail::split(text, ',');
    return std::to_string(given->program.node_names.size());
  };
  sim.add_option("--nodes,--node-count", given->nodes, "number of nodes, or their names")
      ->group(kBinOptionsGroup)
      ->needs(bin)
      ->capture_default_str()
      ->check(CLI::Range(std::int64_t{1}, kBinNodesMax))
      ->transform(count_names);
  add_shared_bin_options(sim, *given);
  bin->needs("--workload");
  // Every run keeps what these flags of Maelstrom ask for.
  sim.add_flag("--log-stderr,--log-net-send,--log-net-recv")->group("")->needs(bin);
  return [given](const std::vector<std::string>& words) { return scenario_of(*given, words); };
}

}  // namespace plumbline::cli
