// The part of ServerCluster that takes the records of its programs.

#include <variant>

#include "scenarios/subjects/common/assertions/record.h"
#include "scenarios/subjects/script/command_run.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"

namespace plumbline::servers {

void ServerCluster::take_record(NodeId host, std::string_view line) {
  const assertions::Record record = tally_.take(host, line);
  if (std::holds_alternative<assertions::SetupComplete>(record) && has_test_commands())
    script_clients_.tests->note_setup_complete();
  // Without test commands, one of the services makes the load.
  const bool judges = std::holds_alternative<assertions::Assertion>(record) &&
                      has_test_commands() && server_->hosts_with_commands.empty() &&
                      scenario().on_hosts().spared.empty();
  if (nodes_state_.contains(host) &&
      (judges || std::holds_alternative<assertions::StopFaults>(record)))
    nodes_state_.at(host).leads_the_test = true;
  // The nemesis may kill or start this host, which must not happen in its own event.
  if (const auto* const request = std::get_if<assertions::StopFaults>(&record))
    at(now(), [this, time = request->duration] { run_->stop_faults(time); });
}

}  // namespace plumbline::servers
