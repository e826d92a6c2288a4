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
  // The nemesis may kill or start this host, which must not happen in its own event.
  if (const auto* const request = std::get_if<assertions::StopFaults>(&record))
    at(now(), [this, time = request->duration] { run_->stop_faults(time); });
}

}  // namespace plumbline::servers
