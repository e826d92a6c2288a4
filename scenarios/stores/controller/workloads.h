#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Of simulated controllers with the option `tokens`.
inline constexpr const char* kAdminToken = "simulated-administrator";

std::unique_ptr<Node> make_value_client(ClientContext context);
std::unique_ptr<Node> make_versions_client(ClientContext context);
std::unique_ptr<Node> make_batch_client(ClientContext context);
std::unique_ptr<Node> make_cache_client(ClientContext context);
std::unique_ptr<Node> make_hand_over_client(ClientContext context);
std::unique_ptr<Node> make_crash_client(ClientContext context);
std::unique_ptr<Node> make_ttl_client(ClientContext context);
std::unique_ptr<Node> make_increment_client(ClientContext context);
std::unique_ptr<Node> make_get_put_counter_client(ClientContext context);
std::unique_ptr<Node> make_fenced_lock_client(ClientContext context);
std::unique_ptr<Node> make_exists_put_lock_client(ClientContext context);
std::unique_ptr<Node> make_rights_client(ClientContext context);
std::unique_ptr<Node> make_unauthorised_http_client(ClientContext context);

}  // namespace plumbline::scenarios
