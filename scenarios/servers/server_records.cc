// The part of ServerCluster that takes the records of its programs.

#include <variant>

#include "scenarios/assertions/record.h"
#include "scenarios/servers/server_cluster.h"

namespace plumbline::servers {

void ServerCluster::take_record(NodeId host, std::string_view line) {
  const assertions::Record record = assertions::parse_record(line);
  if (const auto* const malformed = std::get_if<assertions::Malformed>(&record))
    remarks_.add(simulation().name(host), "a record is malformed: " + malformed->problem);
}

}  // namespace plumbline::servers
