#pragma once

#include <vector>

#include "network/wire/messages.pb.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// A request to the first group, without an operation.
wire::ClientRequest empty_request();

// Sends all requests at once on a new connection, closes its own side, and reads until the server
// closes the other, or for the workload's `attempt_ms` plus `longer`. Returns a reply for each
// request, whose result is UNSPECIFIED if none has arrived.
std::vector<wire::ClientReply> exchange_frames(Yield& yield, const ClientContext& context,
                                               const Server& server,
                                               std::vector<wire::ClientRequest> requests,
                                               Duration longer = {});

}  // namespace plumbline::scenarios
