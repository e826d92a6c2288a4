#pragma once

#include <memory>

#include "nodes/controller/node.h"
#include "nodes/etcd/node.h"
#include "real/browse/store.h"

// REQUIRES: the result lives as long as the node.
namespace plumbline::browse {

std::shared_ptr<Store> store_of(World& world, controller::Node& node);
std::shared_ptr<Store> store_of(World& world, etcd::Node& node);

}  // namespace plumbline::browse
