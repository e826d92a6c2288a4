#pragma once

#include <memory>
#include <string>

#include "real/browse/plain_store.h"

namespace plumbline::replica {
class Group;
}
namespace plumbline::partition {
class Node;
}
namespace plumbline::ring {
class Node;
}

// REQUIRES: the result lives as long as the node.
namespace plumbline::browse {

// Null if the group has another state machine than a map.
std::shared_ptr<PlainStore> store_of_map(World& world, replica::Group& group);
std::shared_ptr<PlainStore> store_of(World& world, partition::Node& node);
std::shared_ptr<PlainStore> store_of(World& world, ring::Node& node, std::string api_key);

}  // namespace plumbline::browse
