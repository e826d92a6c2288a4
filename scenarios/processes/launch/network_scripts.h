#pragma once

#include <sys/types.h>

#include <map>
#include <string>

#include "scenarios/cluster/cluster.h"

// The commands that build and disturb the network of the hosts. It has no route to any other.
namespace plumbline::harness {

// In a range for documentation (RFC 5737).
std::string host_address(NodeId node);

// For the namespace of the harness and its clients.
std::string bridge_script();
std::string cable_script(NodeId node, pid_t holder);

// For the namespace of a host.
std::string interface_script(NodeId node);
using LinkFaults = std::map<NodeId, scenarios::LinkFault>;
// Packets are dropped where they arrive, so their sender gets no error. With `resets`, the host
// answers all open connections of other hosts with a reset.
std::string filter_script(const LinkFaults& by_sender, bool resets);
// Prints the rules of that filter, each on a line. The rule for resets drops no sender.
inline constexpr const char* kListFilter = "nft list table ip faults";
bool has_met_packets(const std::string& rule);
std::optional<NodeId> dropped_sender(const std::string& rule);
// Routes the links that have a delay to this device of a DelayLine.
inline constexpr const char* kDelayDevice = "slow0";
std::string delay_script(const LinkFaults& by_receiver);

}  // namespace plumbline::harness
