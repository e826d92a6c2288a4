#pragma once

#include "network/http1/message.h"
#include "nodes/ring/node.h"

namespace plumbline::ring::routes {

using http1::Request;
using http1::Response;

// For clients: pair_routes.cc.
Response get_pair(Yield& yield, Node& node, const Request& request);
Response put_pair(Yield& yield, Node& node, const Request& request);
Response remove_pair(Yield& yield, Node& node, const Request& request);
Response get_copy(Yield& yield, Node& node, const Request& request);

// For operators: node_routes.cc.
Response get_status(Yield& yield, Node& node, const Request& request);
Response get_metrics(Yield& yield, Node& node, const Request& request);
Response get_record(Yield& yield, Node& node, const Request& request);
Response list_copies(Yield& yield, Node& node, const Request& request);
Response refill(Yield& yield, Node& node, const Request& request);
Response remove_member(Yield& yield, Node& node, const Request& request);

// For other nodes: carrier.cc.
Response take_messages(Yield& yield, Node& node, const Request& request);

}  // namespace plumbline::ring::routes
