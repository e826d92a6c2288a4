#pragma once

#include <cstdint>
#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The alarms that clients raise name members with numbers from here on.
inline constexpr std::uint64_t kInventedMembersFrom = 1'000'000;

std::unique_ptr<Node> make_auth_client(ClientContext context);
std::unique_ptr<Node> make_unauthorised_etcd_client(ClientContext context);
std::unique_ptr<Node> make_large_client(ClientContext context);
std::unique_ptr<Node> make_past_client(ClientContext context);
std::unique_ptr<Node> make_holder_client(ClientContext context);
std::unique_ptr<Node> make_requests_client(ClientContext context);
std::unique_ptr<Node> make_protocols_client(ClientContext context);
std::unique_ptr<Node> make_limits_client(ClientContext context);
std::unique_ptr<Node> make_maintenance_client(ClientContext context);
std::unique_ptr<Node> make_alarms_client(ClientContext context);
std::unique_ptr<Node> make_mvcc_client(ClientContext context);
std::unique_ptr<Node> make_watch_client(ClientContext context);
std::unique_ptr<Node> make_lease_client(ClientContext context);
std::unique_ptr<Node> make_keep_alive_client(ClientContext context);
std::unique_ptr<Node> make_lock_client(ClientContext context);
std::unique_ptr<Node> make_believed_lock_client(ClientContext context);

}  // namespace plumbline::scenarios
