#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "nodes/partition/client/client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Of simulated nodes with the option `token`.
inline constexpr const char* kControlToken = "simulated-administrator";

// How a scenario's store begins.
std::vector<Bytes> first_splits(const Scenario& scenario);
mkv::Policy policy_of(const Scenario& scenario);
std::vector<std::string> stages_of(const Scenario& scenario);
// A key of the first workload, or one between two of them.
Bytes boundary(const Scenario& scenario, std::uint64_t number);

partition::Client::Options client_options(const ClientContext& context);

std::unique_ptr<Node> make_unauthorised_control_client(ClientContext context);
std::unique_ptr<Node> make_partition_keys_client(ClientContext context);
std::unique_ptr<Node> make_partition_expiry_client(ClientContext context);
std::unique_ptr<Node> make_partition_batches_client(ClientContext context);
std::unique_ptr<Node> make_partition_append_client(ClientContext context);
std::unique_ptr<Node> make_partition_bank_client(ClientContext context);
std::unique_ptr<Node> make_partition_operator(ClientContext context);
std::unique_ptr<Node> make_partition_exporter(ClientContext context);
std::unique_ptr<Node> make_partition_flood(ClientContext context);

}  // namespace plumbline::scenarios
