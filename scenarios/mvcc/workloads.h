#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

std::unique_ptr<Node> make_auth_client(ClientContext context);
std::unique_ptr<Node> make_unauthorised_etcd_client(ClientContext context);
std::unique_ptr<Node> make_large_client(ClientContext context);
std::unique_ptr<Node> make_past_client(ClientContext context);
std::unique_ptr<Node> make_holder_client(ClientContext context);
std::unique_ptr<Node> make_mvcc_client(ClientContext context);
std::unique_ptr<Node> make_watch_client(ClientContext context);
std::unique_ptr<Node> make_lease_client(ClientContext context);
std::unique_ptr<Node> make_keep_alive_client(ClientContext context);
std::unique_ptr<Node> make_lock_client(ClientContext context);
std::unique_ptr<Node> make_believed_lock_client(ClientContext context);

}  // namespace plumbline::scenarios
