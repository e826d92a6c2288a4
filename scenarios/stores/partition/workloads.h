#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "nodes/partition/client/client.h"
#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Of simulated nodes with the option `token`.
inline constexpr const char* kControlToken = "simulated-administrator";

// A stage of simulated nodes. It suspends, and numbers the writes in the order of their arrival.
inline constexpr const char* kSlowStage = "slow";
inline constexpr const char* kRequestsWorkload = "partition-requests";

// How a scenario's store begins.
std::vector<Bytes> first_splits(const Scenario& scenario);
mkv::Policy policy_of(const Scenario& scenario);
std::vector<std::string> stages_of(const Scenario& scenario);
// Empty without the option `token`.
std::string token_of(const Scenario& scenario);
// A key of the first workload, or one between two of them.
Bytes boundary(const Scenario& scenario, std::uint64_t number);
// The keys of kRequestsWorkload, in their order. Without that workload, there are none.
std::size_t count_judged_keys(const Scenario& scenario);
Bytes judged_key(std::size_t number);

partition::Client::Options client_options(const ClientContext& context, std::string token = "");
class PartitionAudit;
// Null in a run with real processes.
PartitionAudit* audit_of(const ClientContext& context);

std::unique_ptr<Node> make_unauthorised_control_client(ClientContext context);
std::unique_ptr<Node> make_partition_keys_client(ClientContext context);
std::unique_ptr<Node> make_partition_expiry_client(ClientContext context);
std::unique_ptr<Node> make_partition_ballast_client(ClientContext context);
std::unique_ptr<Node> make_partition_batches_client(ClientContext context);
std::unique_ptr<Node> make_partition_append_client(ClientContext context);
std::unique_ptr<Node> make_partition_bank_client(ClientContext context);
std::unique_ptr<Node> make_partition_requests_client(ClientContext context);
std::unique_ptr<Node> make_partition_admin(ClientContext context);
std::unique_ptr<Node> make_partition_operator(ClientContext context);
std::unique_ptr<Node> make_partition_exporter(ClientContext context);
std::unique_ptr<Node> make_partition_flood(ClientContext context);
std::unique_ptr<Node> make_partition_steerer(ClientContext context);
std::unique_ptr<Node> make_partition_follower(ClientContext context);

}  // namespace plumbline::scenarios
