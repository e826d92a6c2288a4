#pragma once

#include <memory>

#include "real/plumbctl/keys.h"
#include "real/plumbctl/members.h"

// Commands for a hash ring (`plumbd ring`), whose nodes speak HTTP. Each node serves each key.
namespace plumbline::ctl::ring {

std::unique_ptr<Keys> keys(const Store& store);
// As the first server that answers knows them.
Report list_members(const Store& store);
Report remove_member(const Store& store, const MemberName& asked);
// Throws Failure, because a ring is no Raft group.
Cluster refuse_group(const Store& store);

// Parts of answers. The text of a missing member is "-".
std::string message_in(const http1::Reply& reply);
std::string text_in(const nlohmann::ordered_json& object, const char* name);

}  // namespace plumbline::ctl::ring
