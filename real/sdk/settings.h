#pragma once

#include <string>

#include "nodes/controller/cache_client/cached_namespace.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plumbline::sdk {

struct Settings {
  std::string name;
  client::ControllerOptions controller;
  client::Sync sync = client::Sync::kStream;
  Duration timeout;
};

// Completes the options from the environment. Throws std::invalid_argument.
Settings read_settings(const std::string& name, const plum::kv::Options& options);

}  // namespace plumbline::sdk
