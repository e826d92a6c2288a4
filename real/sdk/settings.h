#pragma once

#include <optional>
#include <string>

#include "nodes/controller/cache_client/cached_namespace.h"
#include "real/sdk/plumkv/DistributedMemory.hpp"

namespace plumbline::sdk {

struct Settings {
  std::string name;
  client::ControllerOptions controller;
  client::Sync sync = client::Sync::kStream;
  Duration timeout;
  std::optional<plum::kv::Tls> tls;  // none: connections are plain
};

// Completes the options from the environment. Throws std::invalid_argument.
Settings read_settings(const std::string& name, const plum::kv::Options& options,
                       const plum::kv::Tls& tls = {});

}  // namespace plumbline::sdk
