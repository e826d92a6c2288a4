#include "real/process/help_groups.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>

namespace plumbline::process {
namespace {

constexpr const char* kFirstGroup = "Options";
constexpr const char* kTuningGroup = "Tuning and debugging";

constexpr std::array kFirstFlags = {"--help",    "--store",        "--data",
                                    "--listen",  "--listen-peers", "--join-to",
                                    "--restore", "--insecure",     "--discovery"};
constexpr std::array kMemberFlags = {
    "--node", "--peer",    "--peers-file", "--members", "--members-file", "--cluster-id",
    "--join", "--replica", "--replaces",   "--service", "--weight",       "--join-token-file"};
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

const char* group_of(const CLI::Option& option) {
  const auto is_in = [&](const auto& names) {
    return std::ranges::any_of(names, [&](const char* name) { return option.check_name(name); });
  };
  if (is_in(kFirstFlags)) return kFirstGroup;
  if (is_in(kMemberFlags)) return "Members";
  if (is_in(kAccessFlags)) return "Access";
  return is_in(kStoreFlags) ? "The store" : kTuningGroup;
}

// CLI11 prints groups in the order of their first options.
class TuningLast final : public CLI::Formatter {
 public:
  std::string make_group(std::string group, bool is_positional,
                         std::vector<const CLI::Option*> options) const override {
    return group == kTuningGroup ? "" : Formatter::make_group(group, is_positional, options);
  }
  std::string make_footer(const CLI::App* command) const override {
    const auto is_tuning = [](const CLI::Option* one) { return one->get_group() == kTuningGroup; };
    return Formatter::make_group(kTuningGroup, false, command->get_options(is_tuning)) +
           Formatter::make_footer(command);
  }
};

}  // namespace

void arrange_help(CLI::App& command) {
  for (CLI::Option* const option : command.get_options()) {
    if (option->get_group() == kFirstGroup) option->group(group_of(*option));
  }
  command.formatter(std::make_shared<TuningLast>());
}

}  // namespace plumbline::process
