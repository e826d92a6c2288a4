#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "network/http1/client.h"
#include "nodes/base/json/json.h"
#include "scenarios/stores/procedures/store_kind.h"

// Writes to any of the five stores. Each function that returns a bool returns whether the store has
// acknowledged the request.
namespace plumbline::procedures {

struct KeyChange {
  std::string key;
  std::optional<std::string> value = {};  // none: the key is deleted
  std::int32_t ttl_seconds = 0;           // for the controller and for partitions
};

bool change_key(const StoreKind& kind, const Call& call, const KeyChange& change);
bool is_ready(const Call& call);
bool has_disk_space(const Call& call);
http1::Reply send_json(const Call& call, const char* path, const nlohmann::json& body);
// Text that no engine can compress.
std::string make_noise(std::uint64_t seed, std::int64_t bytes);

}  // namespace plumbline::procedures
