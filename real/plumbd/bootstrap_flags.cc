#include "real/plumbd/bootstrap_flags.h"

#include <signal.h>

#include <algorithm>

#include "nodes/base/hex.h"
#include "nodes/base/lower_case.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_flags.h"
#include "real/plumbd/stores/table.h"

namespace plumbline::process {
namespace {

constexpr const char* kInitFlag = "--as-init";

std::uint64_t identity_in(const std::string& text) {
  return parse_hex16(lower_case(text)).value_or(0);
}

}  // namespace

void add_flags(CLI::App& command, BootstrapFlags& flags) {
  command
      .add_flag("--no-bootstrap", flags.no_bootstrap,
                "never create a cluster: on an empty directory join one, or wait for `plumbd init`")
      ->envname("PLUMBLINE_NO_BOOTSTRAP");
  command
      .add_option_function<std::string>(
          "--expect-cluster",
          [&flags](const std::string& text) { flags.expected = identity_in(text); },
          "as --no-bootstrap, and join only the cluster with this identity")
      ->envname("PLUMBLINE_EXPECT_CLUSTER")
      ->type_name("IDENTITY")
      ->check([](const std::string& text) {
        return identity_in(text) != 0 ? ""
                                      : "\"" + text +
                                            "\" is no identity; write the 16 hexadecimal digits "
                                            "that `plumbd init` has printed";
      });
  command.add_flag(kInitFlag, flags.is_init)->group("");
}

void add_init_command(CLI::App& app) {
  app.add_subcommand("init", "Create or restore a cluster, once, in the data directory of one node")
      ->footer(
          "Put `init` before the command of that node, and add --restore FILE to restore a "
          "backup:\n"
          "  plumbd init controller --data /var/lib/plumbline\n"
          "It prints the identity of the cluster, and exits. Then start all nodes.\n"
          "The cluster serves when a majority of the listed nodes has joined.")
      ->allow_extras();
}

std::vector<std::string> without_init(std::vector<std::string> words) {
  if (words.size() < 2 || words[1] != "init") return words;
  const std::string next = words.size() > 2 ? words[2] : "-";
  const auto is_named = [&](const StoreKind* kind) {
    return kind->add_command != nullptr && next == kind->name;
  };
  const bool has_command = next == "replica" || std::ranges::any_of(store_kinds(), is_named);
  if (next == "--help" || next == "-h" || (!has_command && !next.starts_with('-'))) return words;
  // An interrupted command must not exit with status 0, as a node does.
  for (const int number : {SIGTERM, SIGINT}) ::signal(number, SIG_DFL);
  words[1] = "replica";
  if (has_command) words.erase(words.begin() + 1);
  words.insert(words.begin() + 2, kInitFlag);
  return words;
}

Status check_bootstrap(const BootstrapFlags& flags, bool restores, bool lists_others) {
  if (flags.is_init && restores && lists_others && !flags.waits())
    return invalid(
        "with this command, the other nodes would not join the restored cluster; add "
        "--no-bootstrap here and on each node");
  if (!flags.is_init && flags.waits() && restores)
    return invalid(
        "--restore creates a cluster, which this node must not do at a start; run this command "
        "once with `plumbd init`, and start the node without --restore");
  return {};
}

void announce_cluster(std::uint64_t identity, const std::string& directory) {
  log_line("info", "has created the cluster " + hex16(identity) + " in " + directory +
                       "; now start all nodes");
  print_to_output(hex16(identity));
}

}  // namespace plumbline::process
