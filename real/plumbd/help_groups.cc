#include "real/plumbd/help_groups.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string>

#include "real/command_line/help_layout.h"

namespace plumbline::process {
namespace {

constexpr std::array kFirstFlags = {"--help",         "--store",       "--data",    "--listen",
                                    "--listen-peers", "--join-to",     "--restore", "--insecure",
                                    "--discovery",    "--no-bootstrap"};
constexpr std::array kMemberFlags = {"--node",          "--peer",         "--peers-file",
                                     "--members",       "--members-file", "--cluster-id",
                                     "--join",          "--replica",      "--replaces",
                                     "--service",       "--weight",       "--join-token-file",
                                     "--expect-cluster"};
constexpr std::array kAccessFlags = {"--admin-token-file", "--api-key", "--discovery-api-key",
                                     "--listen-control",   "--console", "--allow-origin"};
constexpr std::array kStoreFlags = {"--copies",
                                    "--read-quorum",
                                    "--write-quorum",
                                    "--merger",
                                    "--split-at",
                                    "--stage",
                                    "--policy",
                                    "--replicas",
                                    "--gateway",
                                    "--state-store",
                                    "--history-seconds",
                                    "--history-mib",
                                    "--memory-mib-max",
                                    "--zone",
                                    "--partition-mib-max",
                                    "--rebuild-after-seconds"};

std::string group_of(const CLI::Option& option) {
  const auto is_in = [&](const auto& names) {
    return std::ranges::any_of(names, [&](const char* name) { return option.check_name(name); });
  };
  if (is_in(kFirstFlags)) return option.get_group();
  if (is_in(kMemberFlags)) return "Members";
  if (is_in(kAccessFlags)) return "Access";
  return is_in(kStoreFlags) ? "The store" : kTuningGroup;
}

}  // namespace

void arrange_help(CLI::App& command) {
  for (CLI::Option* const option : command.get_options()) {
    if (option->get_group() == CLI::OptionDefaults().get_group()) option->group(group_of(*option));
  }
}

}  // namespace plumbline::process
